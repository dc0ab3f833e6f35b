/** Describes a host's status at a given time, with a few words and a colour. */
import { fencedWord } from '../../trace/timeline/sessions.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { valueAt } from '../../trace/timeline/track.ts'
import { cutOf } from './cut-off.ts'

export interface HostStatus {
  readonly level: 'none' | 'good' | 'warn' | 'bad'
  /** A label that is short enough for the column beside the diagram. */
  readonly word: string
  readonly detail: string
}

export function hostStatus(timeline: Timeline, host: number, time: number): HostStatus {
  const { process, isFenced, role } = timeline.hosts[host]!
  const status = valueAt(process, time)?.status
  const detail = troubleAt(timeline, host, time)
  if (status === undefined) return { level: 'none', word: 'not started', detail }
  if (status !== 'up') return { level: status === 'down' ? 'bad' : 'warn', word: status, detail }
  const cut = cutOf(timeline, host, time)
  if (cut !== undefined) return { level: 'warn', word: cut.word, detail: `${cut.detail}\n${detail}` }
  if (valueAt(isFenced, time) === true) return { level: 'bad', word: fencedWord(timeline.hosts[host]!), detail }
  if (detail !== '') return { level: 'warn', word: 'fault', detail }
  return { level: 'good', word: role === 'client' ? '' : 'up', detail }
}

/** A stretch of time in which something was wrong with a host: a fault on it, or its process down or paused. */
export interface Trouble {
  readonly from: number
  readonly to: number
  /** True if the process was down or paused, and false if this is the period of a fault on the host. */
  readonly isDown: boolean
  readonly text: string
}

export function troubleOf({ hosts, faults, end }: Timeline, host: number): Trouble[] {
  const { name, process } = hosts[host]!
  const injected = faults
    .filter(fault => fault.hosts.includes(name))
    .map(({ from, to, text }) => ({ from, to: to ?? end, isDown: false, text }))
  const down = process.flatMap(([from, { status, why }], row) =>
    status === 'up' ? [] : [{ from, to: process[row + 1]?.[0] ?? end, isDown: true, text: `${status}: ${why}` }],
  )
  return [...injected, ...down]
}

/** Describes what is wrong with a host at this time, or returns an empty string. */
export function troubleAt(timeline: Timeline, host: number, time: number): string {
  const now = troubleOf(timeline, host).filter(({ from, to }) => from <= time && to > time)
  return now.map(({ text }) => text).join('\n')
}
