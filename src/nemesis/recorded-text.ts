/**
 * The texts of faults in histories. Digests and tokens cover the history, so these texts never change; reports show the
 * sentences of the definitions in `faults/` instead. A kind that is not listed here is recorded by its name and hosts.
 */
import type { Micros } from '../base/time.ts'
import { type ActionOf, type FaultAction, type FaultKind, UNTIL_HEALED } from './fault.ts'

interface Details {
  /** The hosts that were hit, or which part of a host. */
  readonly who: string
  readonly hosts: readonly string[]
  /** ` for 250 ms`, or ` for good`. */
  readonly lasting: string
}

const PERMANENT = ' for good'

const ms = (us: Micros): string => `${Math.round(us / 1000)} ms`

const TEXTS: { readonly [K in FaultKind]?: (action: ActionOf<K>, details: Details) => string } = {
  partition: ({ shape, direction }, { who, lasting }) => {
    const lost = { both: '', out: ', one way (outgoing lost)', in: ', one way (incoming lost)' }[direction]
    return `network partition (${shape}${lost}) around ${who}${lasting}`
  },
  clog: (_, { hosts, lasting }) => `path ${hosts.join(' > ')} held${lasting}`,
  swizzle: ({ spacingUs }, { who }) => `${who} cut off and back one by one, ${ms(spacingUs)} apart`,
  slow: ({ extraUs }, { who, lasting }) => `network of ${who} slower by ${ms(extraUs)}${lasting}`,
  break: ({ lateUs }, { who }) =>
    `connections of ${who} reset${lateUs === undefined ? '' : `, what is on its way arrives ${ms(lateUs)} late`}`,
  'half-open': (_, { who }) => `connections of ${who} lead nowhere, unnoticed`,
  crash: ({ machine }, { who, lasting }) =>
    `${machine ? 'machine crash (unsynced writes lost)' : 'process crash'} of ${who}${lasting}`,
  pause: (_, { who, lasting }) => `process of ${who} paused${lasting}`,
  restart: (_, { who, lasting }) =>
    lasting === PERMANENT ? `controlled shutdown of ${who}${lasting}` : `controlled restart of ${who}, down${lasting}`,
  outage: ({ machine }, { who, lasting }) =>
    `${machine ? 'power failure (unsynced writes lost)' : 'crash of all processes'} of ${who}${lasting}`,
  'replace-disk': (_, { who, lasting }) => `disk of ${who} replaced by an empty one, down${lasting}`,
  'disk-full': (_, { who, lasting }) => `disk of ${who} full${lasting}`,
  'fsync-error': (_, { who, lasting }) => `fsync on ${who} fails${lasting}`,
  'disk-slow': ({ extraUs }, { who, lasting }) => `fsync on ${who} slower by ${ms(extraUs)}${lasting}`,
  'bit-flip': ({ covered, durationUs }, { who }) =>
    `bit flipped on the disk of ${who}${covered ? '' : ', outside the CRC'}, replaced after ${ms(durationUs)}`,
  'misdirected-write': ({ durationUs }, { who }) =>
    `batch written to the wrong place on the disk of ${who}, replaced after ${ms(durationUs)}`,
  'bad-sector': ({ durationUs }, { who }) => `sector error on the disk of ${who}, replaced after ${ms(durationUs)}`,
  'log-dir-error': (_, { who, lasting }) => `${who} failing${lasting}`,
  'log-dir-full': (_, { who, lasting }) => `${who} full${lasting}`,
  'replace-log-dir': (_, { who, lasting }) => `${who} replaced by an empty one, down${lasting}`,
  'index-write-error': ({ index }, { who, lasting }) => `one ${index} index write on ${who} set to fail${lasting}`,
  'clock-step': ({ stepMs }, { who, lasting }) => `wall clock of ${who} stepped by ${stepMs} ms${lasting}`,
  'clock-drift': ({ driftPpm }, { who, lasting }) => `clock of ${who} drifting by ${driftPpm} ppm${lasting}`,
  'clock-strobe': ({ stepMs, periodUs }, { who, lasting }) =>
    `wall clock of ${who} stepping by ${stepMs} ms and back every ${ms(periodUs)}${lasting}`,
  'remove-voter': (_, { who, lasting }) => `${who} removed from the voters of the metadata quorum${lasting}`,
  'replace-voter': (_, { who, lasting }) =>
    `disk of voter ${who} replaced, down${lasting}; its old self is removed from the voters, its new one added`,
  'rolling-restart': ({ server, metadataVersion }, { who }) => {
    const settings = Object.entries(server).map(([name, value]) => `${name} ${value}`)
    const raised = metadataVersion === 0 ? '' : `, then metadata.version ${metadataVersion}`
    return `rolling restart from ${who} on${raised}${settings.length === 0 ? '' : ` (${settings.join(', ')})`}`
  },
  'alter-config': ({ topic, name, value }, { lasting }) => `${name}=${value} for ${topic}${lasting}`,
  'alter-client-quota': ({ clientId, name, value }, { lasting }) =>
    `${name}=${value} for ${clientId ?? 'every client'}${lasting}`,
  'move-replica': (_, { who }) => `replica moved: ${who}`,
  'move-leader': (_, { who }) => `leadership moved: ${who}`,
  'hold-message': ({ isSender, isResponse }, { who, lasting }) =>
    `one ${isResponse ? 'response' : 'request'} ${isSender ? 'from' : 'to'} ${who} held${lasting}`,
}

interface Injected {
  readonly who: string
  readonly hosts: readonly string[]
  readonly isPermanent: boolean
}

export function recordedText(action: FaultAction, { who, hosts, isPermanent }: Injected): string {
  const text = TEXTS[action.kind] as ((action: FaultAction, details: Details) => string) | undefined
  const durationUs = 'durationUs' in action ? action.durationUs : 0
  const lasting = isPermanent ? PERMANENT : durationUs >= UNTIL_HEALED ? ' until healed' : ` for ${ms(durationUs)}`
  return text === undefined ? `${action.kind} ${who}` : text(action, { who, hosts, lasting })
}
