/**
 * What a fault changes, link by link and disk by disk. These are routine events, because the event of the fault itself
 * says in one sentence what all of them do.
 */
import { duration } from '../../../src/base/text/words.ts'
import type { FaultEffect } from '../../../src/simulator/api/observations/fault-effects.ts'
import { count, label, unlisted, type WordsFor } from './phrases.ts'

const routine = (text: string, short: string): { kind: 'note'; weight: 0; text: string; label: string } => ({
  kind: 'note',
  weight: 0,
  text,
  label: short,
})

export const EFFECT_WORDS: WordsFor<FaultEffect> = {
  'link-cut': ({ to }) => routine(`can send nothing to ${to}`, label(`cannot reach ${to}`, 'link cut')),
  'link-restored': ({ to }) => routine(`can send to ${to} again`, label(`reaches ${to} again`, 'link restored')),
  'link-slowed': ({ to, extraUs }) =>
    routine(
      extraUs > 0 ? `needs ${duration(extraUs)} longer to reach ${to}` : `reaches ${to} as fast as before`,
      extraUs > 0 ? 'slow link' : 'link is fast again',
    ),
  // Not listed, because the message that is held is listed.
  'hold-changed': ({ isOn }) =>
    unlisted(() => (isOn ? 'is about to have a message held up' : 'has no message held up')),
  'connections-broken': ({ to, how, connections }) =>
    routine(
      how === 'reset'
        ? `loses ${count(connections, 'connection')} with ${to}`
        : `has ${count(connections, 'connection')} with ${to} that no longer deliver anything, unnoticed`,
      how === 'reset' ? 'connections reset' : 'dead connections',
    ),
  // Not listed, because the start, stop or pause of the process that follows is listed.
  'host-disturbed': ({ how }) => unlisted(() => `${HOST[how]} by a fault`),
  'disk-disturbed': ({ disk, how, extraUs }) =>
    routine(`${DISK[how]} on disk ${disk}${how === 'slow' ? ` by ${duration(extraUs)}` : ''}`, `disk ${disk}: ${how}`),
  'disk-replaced': ({ disk }) => routine(`gets an empty disk ${disk}`, 'empty disk'),
  'file-damaged': ({ path, position }) =>
    routine(position < 0 ? `can no longer read ${path}` : `has damage in ${path} at ${position}`, 'damaged file'),
  'clock-disturbed': ({ aheadMs, driftPpm }) =>
    routine(
      `has a wall clock that is ${Math.abs(aheadMs)} ms ${aheadMs < 0 ? 'behind' : 'ahead'}` +
        (driftPpm === 0 ? '' : ` and runs ${Math.abs(driftPpm)} ppm too ${driftPpm < 0 ? 'slow' : 'fast'}`),
      label(`clock ${aheadMs < 0 ? '−' : '+'}${Math.abs(aheadMs)} ms`, 'clock is off'),
    ),
  'change-requested': ({ text }) => routine(`an administrator asks for ${text}`, 'change requested'),
}

const HOST = {
  killed: 'is killed',
  'power-cut': 'loses its power',
  paused: 'is paused',
  resumed: 'is resumed',
  'shut-down': 'is shut down',
  started: 'is started again',
  stalled: 'has threads stalled',
  released: 'has its stalled threads released',
} as const

const DISK = {
  full: 'has no room left',
  'fsync-fails': 'cannot sync anything',
  fails: 'cannot read or write anything',
  'write-fails': 'may fail one write to an index',
  slow: 'syncs more slowly',
  'works-again': 'works again',
} as const
