/** Waits by the clock of a served cluster, which pauses while the machine is busy. */
import { vi } from 'vitest'

export async function elapse(simulation: { readonly now: number }, ms: number): Promise<void> {
  const end = simulation.now + ms * 1_000
  await vi.waitUntil(() => simulation.now >= end, 600_000)
}
