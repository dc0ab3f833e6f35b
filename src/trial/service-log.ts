/** Collects what the services of a run print, without their secrets. */
import { masked } from '../secrets/secrets.ts'
import type { Observation, ObservationKind, Observer } from '../sim-api/observation.ts'

const MAX_LINES = 12
const LONGEST_LINE = 300

export class ServiceLog implements Observer {
  private readonly lines: string[] = []

  wants(kind: ObservationKind): boolean {
    return kind === 'service-wrote'
  }

  observe(event: Observation): void {
    if (event.kind === 'service-wrote') this.lines.push(...masked(event.line).split('\n'))
  }

  get lastLines(): readonly string[] {
    return lastLinesOf(this.lines)
  }
}

export const lastLinesOf = (lines: readonly string[]): readonly string[] => withoutRepetition(lines).slice(-MAX_LINES)

/**
 * Each line once, without calls inside the harness: a process that fails at its start says the same again and again.
 */
function withoutRepetition(lines: readonly string[]): readonly string[] {
  const said = lines.filter(line => !/^\s+at /.test(line) && line.trim() !== '')
  // Lines that differ only in times and counts say the same.
  const byWords = new Map(said.map(line => [line.replace(/\d+/g, ''), line]))
  return [...byWords.values()].map(line => (line.length > LONGEST_LINE ? `${line.slice(0, LONGEST_LINE)}…` : line))
}
