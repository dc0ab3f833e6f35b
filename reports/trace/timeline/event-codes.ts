/** The code and the fields of an event. Rules decide by these, so that the sentence of an event can be reworded. */
import type { ObservationKind, ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { ListedMark } from '../words/marks.ts'

/** The code of an observation is its kind, and the observation itself has the fields. */
export type CodedEvent = (
  | { [K in ObservationKind]: { readonly code: K; readonly fields: ObservationOf<K> } }[ObservationKind]
  | { readonly code: 'process-paused' | 'process-resumed' | 'random-choice'; readonly fields: null }
) & {
  /** How often the process had been started before. Only observations tell it; for other events it is 0. */
  readonly incarnation: number
  /** The hosts that its fields refer to, such as the broker that a controller fences. */
  readonly involved: readonly string[]
}

export type EventCode = CodedEvent['code']

export const isMark = (event: CodedEvent, name: ListedMark): boolean =>
  event.code === 'mark' && event.fields.name === name

/** Whether a process runs again, after its end or after a pause. */
export const isComeback = ({ code, incarnation }: CodedEvent): boolean =>
  code === 'process-resumed' || (code === 'process-started' && incarnation > 0)

/** The group from which the event removes a member; undefined for other events. */
export const groupLeftIn = ({ code, fields }: CodedEvent): string | undefined =>
  code === 'member-left' || (code === 'member-assigned' && fields.epoch < 0) ? fields.groupId : undefined

/** The id of the fault that begins with the event; undefined for other events. */
export const faultBegunIn = ({ code, fields }: CodedEvent): number | undefined =>
  code === 'fault' && fields.phase === 'start' ? fields.id : undefined
