/** A place at which a fault can be injected: before a request of the service arrives, or before its response does. */
import type { Step } from './record-tracker.ts'

export interface InjectionPoint extends Pick<Step, 'kind' | 'protocol'> {
  /** Such as `after Fetch orders`, `before OffsetCommit`, `before postgres COMMIT` or `after JoinGroup`. */
  readonly name: string
  /** Only of a Produce request. */
  readonly acks?: number | undefined
  /** Only some records of the baseline have reached it, so a fault waits for any record of its experiment. */
  readonly isBranch?: boolean
  /** It has no id, or no target of the baseline has reached it, so it may not come again. */
  readonly isUncertain?: boolean
}

/** @param feed only if the service has several */
export const pointName = (point: string, occurrence: number, feed: string | undefined): string =>
  `${point}${occurrence > 1 ? ` #${occurrence}` : ''}${feed === undefined ? '' : ` for ${feed}`}`

/** Such a request belongs to no record, so its experiment restarts the service to bring it about. */
export const isOfStart = ({ kind }: Pick<InjectionPoint, 'kind'>): boolean => kind === 'start'
