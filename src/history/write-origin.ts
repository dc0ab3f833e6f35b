/**
 * Decides which inputs (records, requests or operations) have made a write. The verdict and the runner of real
 * processes each collect their own evidence for `originOf`. Reports read the verdict's answer, and ask only for what
 * the trace alone shows: a failed attempt, or a write without an id in a run that is not serial.
 *
 * 1. A write with the id of an input belongs to that input, unless an input in progress refers to it. If payment 18
 *    names order 17, a write with the id 17 belongs to the payment while that is being handled.
 * 2. A write without an id belongs to no input if a timer has made it.
 * 3. Any other write belongs to the inputs that were in progress, or to the one of them that the writer had reached.
 *
 * The same holds for a read or a call.
 */

export interface WriteEvidence<Input> {
  /** The same whenever the code makes this write, for whichever input. */
  readonly signature: string
  /** The inputs whose ids it contains. A word that only one input has may serve as its id. Undefined: it has no id. */
  readonly named: readonly Input[] | undefined
  /** The inputs in progress that contain one of its ids, each with those of `named` that it refers to. */
  readonly references?: ReadonlyMap<Input, readonly Input[]>
  /** The inputs on which the writer was working. They matter only for a write without an id. */
  readonly inProgress: readonly Input[]
  /** The input that the writer had reached, if it handles those in progress one at a time and its order shows that. */
  readonly reached?: Input | undefined
}

export interface TimerEvidence<Input> {
  /** The signatures that also occur while no input is in progress. A handler may write after its commit, too. */
  readonly suspected: ReadonlySet<string>
  /** Whether the run rules out that the handler of this input makes the writes with a suspected signature. */
  isProven(signature: string, input: Input): boolean
}

export interface WriteOrigin<Input> {
  /** What shows the inputs. With `time-or-timer`, a timer may have made the write instead. */
  readonly by: 'id' | 'time' | 'time-or-timer' | 'nothing'
  /** It has made the write for one or more of these. */
  readonly inputs: readonly Input[]
}

export function originOf<Input>(
  write: WriteEvidence<Input>,
  timers: TimerEvidence<NoInfer<Input>>,
): WriteOrigin<Input> {
  const { signature, named, references, inProgress, reached } = write
  if (named !== undefined) {
    if (references === undefined) return { by: 'id', inputs: named }
    const isReferredTo = (input: Input): boolean =>
      [...references].some(([other, referred]) => other !== input && referred.includes(input))
    const direct = named.filter(input => !isReferredTo(input))
    return { by: 'id', inputs: direct.length > 0 ? direct : [...references.keys()] }
  }
  const isSuspected = timers.suspected.has(signature)
  const possible = isSuspected ? inProgress.filter(input => !timers.isProven(signature, input)) : inProgress
  const inputs = reached !== undefined && possible.includes(reached) ? [reached] : possible
  return { by: inputs.length === 0 ? 'nothing' : isSuspected ? 'time-or-timer' : 'time', inputs }
}

/** For signatures that are known to be those of timers. */
export const provenTimers = (signatures: ReadonlySet<string>): TimerEvidence<unknown> => ({
  suspected: signatures,
  isProven: () => true,
})

export const NO_TIMERS = provenTimers(new Set())
