/**
 * The words for each event of a trace: for the report page, the terminal, `trial diff` and Markdown. Each subject has a
 * file of its own. The compiler finds kinds of observations that have no words.
 */
import { duration } from '../../../src/base/text/words.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import { CLIENT_WORDS } from './clients.ts'
import { CONTROL_REQUEST_WORDS } from './control-requests.ts'
import { CONTROLLER_WORDS } from './controller.ts'
import { describeChoice } from '../../../src/plan/shrink/describe-choice.ts'
import { ENSEMBLE_WORDS } from './ensemble.ts'
import type { EventWords, Names } from './event-words.ts'
import { EFFECT_WORDS } from './fault-effects.ts'
import { FAULT_WORDS } from './faults.ts'
import { GROUP_WORDS } from './groups.ts'
import { LOG_WORDS } from './log.ts'
import { describeFrame } from './messages.ts'
import { type Described, label, partitionNameOf, type Unlisted, unlisted, type WordsFor } from './phrases.ts'
import { PRODUCER_WORDS } from './producers.ts'
import { QUORUM_WORDS } from './quorum.ts'
import { REPLICATION_WORDS } from './replication.ts'
import { POSTGRES_WORDS } from './postgres.ts'
import { DEPLOY_WORDS } from './deploys.ts'
import { DEPENDENCY_WORDS } from './dependencies.ts'
import { SERVICE_WORDS } from './services.ts'
import { TRANSACTION_WORDS } from './transactions.ts'
import { USER_CALL_WORDS } from './user-calls.ts'
import { ZK_CONTROLLER_WORDS } from './zk-controller.ts'
import { ZK_SESSION_WORDS } from './zk-sessions.ts'
import { ZNODE_WORDS } from './znodes.ts'

const WORDS: WordsFor<Observation> = {
  ...LOG_WORDS,
  ...PRODUCER_WORDS,
  ...REPLICATION_WORDS,
  ...CONTROLLER_WORDS,
  ...QUORUM_WORDS,
  ...ENSEMBLE_WORDS,
  ...ZK_SESSION_WORDS,
  ...ZNODE_WORDS,
  ...ZK_CONTROLLER_WORDS,
  ...CONTROL_REQUEST_WORDS,
  ...GROUP_WORDS,
  ...TRANSACTION_WORDS,
  ...CLIENT_WORDS,
  ...USER_CALL_WORDS,
  ...SERVICE_WORDS,
  ...DEPENDENCY_WORDS,
  ...DEPLOY_WORDS,
  ...POSTGRES_WORDS,
  ...FAULT_WORDS,
  ...EFFECT_WORDS,
}

/** Complete, because the type check requires words for every kind. */
export const OBSERVATION_KINDS: readonly string[] = Object.keys(WORDS)

/** The host to name before the text; '' for faults and random events, because their texts name their hosts. */
export function hostOf(event: TraceEvent): string {
  if (event.type === 'frame') return event.kind === 'delivered' ? event.to : event.from
  return event.type === 'choice' ? '' : event.node
}

/** All hosts that an event concerns. */
export function hostsOf(event: TraceEvent, names: Names): readonly string[] {
  if (event.type === 'frame') return [event.from, event.to]
  if (event.type === 'connection') return [event.node, event.peer]
  // Keys of random events are described in src/simulator/kernel/choices.ts.
  if (event.type === 'choice') return event.key.split(':')[1]?.split('>') ?? []
  if (event.type === 'observation' && event.event.kind === 'fault') return names.fault(event.event.id).match(HOST) ?? []
  return [event.node]
}

const HOST = /\b(?:broker|controller|zookeeper|client)-[\w-]*\w/g

/** Undefined: the event is never listed (`Unlisted`). */
export function describeEvent(event: TraceEvent, names: Names): EventWords | undefined {
  return listed(wordsOf(event, names))
}

/** The sentence about any event, also one that is never listed. */
export function textOf(event: TraceEvent, names: Names): string {
  const words = wordsOf(event, names)
  return 'unlisted' in words ? words.unlisted() : words.text
}

const listed = (words: EventWords | Unlisted): EventWords | undefined => ('unlisted' in words ? undefined : words)

function wordsOf(event: TraceEvent, names: Names): EventWords | Unlisted {
  switch (event.type) {
    case 'observation':
      return observationWords(event.event, names, event.incarnation)
    case 'process':
      if (event.kind === 'paused')
        return {
          kind: 'stopped',
          weight: 1,
          text: 'is paused',
          label: 'is paused',
          about: [],
        }
      if (event.kind === 'resumed')
        return { kind: 'started', weight: 1, text: 'continues after a pause', label: 'continues', about: [] }
      // Observations tell of starts and stops, too, and give their reasons.
      return unlisted(() => (event.kind === 'started' ? 'starts' : 'stops'))
    case 'connection':
      return {
        kind: 'note',
        weight: 0,
        text: `${CONNECTION[event.kind]} ${event.peer}`,
        label: label(`${event.kind}: ${event.peer}`, `connection ${event.kind}`),
        about: [],
      }
    case 'fsync':
      return {
        kind: 'note',
        weight: 0,
        text: `has synced ${event.path} to disk after ${duration(event.durationUs)}`,
        label: 'fsync',
        about: [],
      }
    case 'choice':
      return describeRandomEvent(event)
    case 'frame':
      return describeFrame(event, names)
  }
}

export function describeObservation(event: Observation, names: Names, incarnation: number): EventWords | undefined {
  return listed(observationWords(event, names, incarnation))
}

function observationWords(event: Observation, names: Names, incarnation: number): EventWords | Unlisted {
  const describe = WORDS[event.kind] as (event: Observation, names: Names, incarnation: number) => Described | Unlisted
  const words = describe(event, names, incarnation)
  return 'unlisted' in words ? words : { ...words, about: words.about ?? subjectsOf(event) }
}

/** What a random event does, by the first part of its key. */
const RANDOM_EVENTS: Readonly<Record<string, string>> = {
  delay: 'a message is late',
  break: 'a connection breaks',
  lost: 'a message is lost',
  late: 'a message is very late',
  drop: 'a message is blocked',
  interleave: 'is preempted',
  force: 'takes a rare path',
  lossy: 'loses unsynced data',
}

function describeRandomEvent(event: Extract<TraceEvent, { readonly type: 'choice' }>): EventWords {
  const purpose = event.key.slice(0, event.key.indexOf(':'))
  const text = describeChoice(event)
  return { kind: 'fault', weight: 1, text, label: label(RANDOM_EVENTS[purpose] ?? 'a random event'), about: [] }
}

const CONNECTION = {
  connecting: 'connects to',
  opened: 'has a connection to',
  refused: 'is refused a connection by',
  reset: 'loses its connection to',
  'timed-out': 'gives up its connection to',
  closed: 'closes its connection to',
} as const

function subjectsOf(event: Observation): string[] {
  const subjects: string[] = []
  if ('topic' in event && 'partition' in event) subjects.push(partitionNameOf(event))
  if ('groupId' in event) subjects.push(event.groupId)
  if ('transactionalId' in event && event.transactionalId !== null) subjects.push(event.transactionalId)
  return subjects
}
