/** The ZooKeeper sessions of brokers in words, for the page and the terminal. */
import type { HostTimeline } from './timeline.ts'
import { valueAt } from './track.ts'

/** Undefined outside ZooKeeper mode, and before the first session. */
export function sessionWords({ session = [] }: HostTimeline, time: number): string | undefined {
  const now = valueAt(session, time)
  if (now === undefined) return undefined
  if (now.state === 'connected') return `session at ${now.server}`
  return now.state === 'disconnected' ? 'disconnected from ZooKeeper' : `session ${now.state}`
}

/** What it is called that the controller does not count a broker. */
export const fencedWord = ({ session }: HostTimeline): string => (session === undefined ? 'fenced' : 'not registered')
