/** Faults, what they do to processes and disks, and marks: rare steps that coverage is measured by. */
import { duration } from '../../../src/base/text/words.ts'
import { STALL_POINTS, type StallPoint } from '../../../src/simulator/api/pause-points.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { SimulationObservation } from '../../../src/simulator/api/observations/simulation.ts'
import { databaseOn } from '../../../src/config/databases.ts'
import { CHUNK } from '../../../src/simulator/api/network.ts'
import { apiName } from '../../../src/kafka/protocol/api-keys.ts'
import { type ListedMark, MARK_WORDS } from './marks.ts'
import { count, label, unlisted, type WordsFor } from './phrases.ts'

type Of<K extends SimulationObservation['kind']> = Extract<SimulationObservation, { readonly kind: K }>

/** For kinds whose id a reader would not know, or would take for a partition of a topic. */
const FAULT_NAMES: Readonly<Record<string, string>> = {
  break: 'connections reset',
  clog: 'network delay',
  swizzle: 'rolling network cuts',
  partition: 'network partition',
}

const faultName = (kind: string): string => FAULT_NAMES[kind] ?? kind.replaceAll('-', ' ')

export const FAULT_WORDS: WordsFor<SimulationObservation | Extract<Observation, { readonly kind: 'mark' }>> = {
  'process-started': ({ wiped }, _names, incarnation) => {
    const text = incarnation === 0 ? 'starts' : 'starts again'
    return {
      kind: 'started',
      weight: wiped ? 2 : incarnation === 0 ? 0 : 1,
      text: wiped ? `${text}, with an empty disk` : text,
      label: wiped ? 'starts, disk empty' : text,
    }
  },
  'process-stopped': ({ how, reason }) => ({
    kind: 'stopped',
    // The fault that causes a crash is a key event already.
    weight: how === 'halt' ? 2 : 1,
    text: STOPPED[how] + (how === 'halt' ? `: ${reason}` : ''),
    label: STOPPED_SHORT[how],
  }),
  'machine-crash-loss': ({ path, bytesDropped, operationsDropped }) => ({
    kind: 'stopped',
    weight: 2,
    text:
      bytesDropped > 0
        ? `loses ${count(bytesDropped, 'unsynced byte')} of ${path}`
        : `loses ${count(operationsDropped, 'unsynced change')} of ${path}`,
    label: label(`loses ${bytesDropped} bytes`, 'loses unsynced data'),
  }),
  fault: ({ phase, id, fault, text }, names) => {
    // `text` has the planned duration of the fault. `names.fault` has the real one, if the result of the run is known.
    const sentence = names.fault(id) || text
    return {
      kind: phase === 'start' ? 'fault' : 'fault-ended',
      weight: phase === 'start' ? 2 : 1,
      text: phase === 'start' ? sentence : `over: ${sentence || fault}`,
      label: phase === 'start' ? label(faultName(fault)) : label(`${faultName(fault)} ends`, 'fault ends'),
      about: [fault],
    }
  },
  'thread-stalled': ({ point }) => ({
    kind: 'note',
    weight: 1,
    text: `has a thread that stalls ${STALL_POINTS[point as StallPoint] ?? `at ${point}`}`,
    label: 'a thread stalls',
  }),
  'bad-request-accepted': ({ api, flaw, by }) => ({
    kind: 'note',
    weight: 1,
    text: `gets no error from ${by} for a bad ${api} request with ${flaw}`,
    label: 'a bad request is accepted',
  }),
  // The trace also contains the message that was sent, and reports describe that one.
  'request-sent': ({ apiKey, to }) => unlisted(() => `sends ${apiName(apiKey)} to ${to}`),
  'message-held': ({ to, ...message }) => ({
    kind: 'note',
    weight: 1,
    text: `sends to ${to} the ${messageName(message, to)} that is held up`,
    label: 'message is held up',
  }),
  'held-message-delivered': ({ from, heldUs, ...message }) => ({
    kind: 'note',
    weight: 2,
    text: `gets the ${messageName(message, from)} that ${from} sent ${duration(heldUs)} ago`,
    label: 'gets a late message',
  }),
  mark: ({ name }) => {
    const words = name in MARK_WORDS ? MARK_WORDS[name as ListedMark] : undefined
    return words === undefined
      ? unlisted(() => `reaches the mark ${name}`)
      : { kind: 'note', weight: 1, text: words[0], label: words[1] }
  },
}

const messageName = (
  { apiKey, isResponse }: { readonly apiKey: number; readonly isResponse: boolean },
  peer: string,
): string =>
  apiKey === CHUNK
    ? `${databaseOn(peer) ?? 'TCP'} message`
    : `${apiName(apiKey)} ${isResponse ? 'response' : 'request'}`

const STOPPED: Readonly<Record<Of<'process-stopped'>['how'], string>> = {
  crash: 'crashes: its process is killed',
  'machine-crash': 'crashes with its machine: a power failure',
  halt: 'ends itself because of an error',
  shutdown: 'has shut down',
}
const STOPPED_SHORT: Readonly<Record<Of<'process-stopped'>['how'], string>> = {
  crash: 'crashes',
  'machine-crash': 'loses power',
  halt: 'ends itself',
  shutdown: 'has shut down',
}
