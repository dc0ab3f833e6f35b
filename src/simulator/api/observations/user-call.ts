/**
 * Observations of the calls between users' own code and its surroundings. The code calls clients and the database, and
 * its consumer calls the rebalance listener that the code has passed to it. They are made only for a trace.
 */

interface UserCall {
  /** Number of the call in its process. */
  readonly id: number
  /** Name of the method, such as `poll`. */
  readonly call: string
  /** Line of the call in the user's file, such as `billing.ts:48`; null: it is not known. */
  readonly source: string | null
}

export type UserCallObservation =
  | (UserCall & {
      readonly kind: 'call-begun'
      /** The arguments, in short. */
      readonly given: string
    })
  /** Never observed when the process dies before the call has ended. */
  | (UserCall & {
      readonly kind: 'call-ended'
      /** Null: it has succeeded. */
      readonly error: string | null
      /** False: it failed, and may still have taken effect. */
      readonly definite: boolean
      /** What it returned, in short. */
      readonly result: string
    })
  /** The history cannot hold the line, because its digest must not depend on the layout of the user's file. */
  | (Pick<UserCall, 'source'> & {
      readonly kind: 'operation-recorded'
      /** The index of the operation's invocation in the history. */
      readonly invocation: number
      readonly type: 'invoke' | 'ok' | 'fail' | 'info'
      readonly f: string
    })
