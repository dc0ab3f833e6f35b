/** Detects an output that a service sent from within a database transaction which it then did not commit. */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { builtInEvidence, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { attemptText } from '../story/service/attempts.ts'
import { reportsDuplicate } from '../story/finding-fields.ts'
import { attemptsOnRow, touchesSink } from '../story/service/row-match.ts'
import { changesNothing, isCommit } from '../story/service/service-queries.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog } from '../story/service/attempt-log.ts'
import { claim, transactionEnd } from './proofs.ts'
import type { Detector, DetectorContext } from './detector.ts'

const EQUAL_REPEATS = {
  send: "Both ways can repeat an equal record, so declare the topic with `delivery: 'at-least-once'`.",
  call: 'Both ways can repeat the call, so give it an idempotency key from the stored row.',
}

export const uncommittedOutput: Detector = context => {
  const outputs = outputsInQuestion(context)
  for (const output of outputs) {
    const again = outputs.find(one => one.index > output.index && one.sink === output.sink)
    // The rollback of the last copy explains no duplicate.
    if (again === undefined && outputs.length > 1) continue
    // An idempotency key is enough for a call that is repeated with the same content.
    if (output.kind === 'call' && again?.contents.join() === output.contents.join()) continue
    const write = attemptLog(context).attempts.find(one => isOpenDuring(one, output) && isRolledBack(one, context))
    if (write === undefined) continue
    const delivery = output.deliveries.find(one => write.deliveries.includes(one))!
    const text =
      `${context.nameOf(output.event.host)} made its ${attemptText(output)} for ${delivery.input.name} inside a ` +
      `database transaction that was never committed. Its write to ${write.sink} was rolled back, but the ` +
      'output stays.'
    const evidence = {
      id: Number(delivery.input.id),
      ...delivery.record,
      place: output.sink,
      rolledBack: write.sink,
    }
    const cause = causeOf('output-before-commit', text, evidence, output.event)
    const fix = `${cause.fix} ${output.kind === 'send' ? EQUAL_REPEATS.send : EQUAL_REPEATS.call}`
    const redelivery = again?.deliveries.find(({ input }) => input === delivery.input)
    return [claim({ ...cause, fix }, output, transactionEnd(write), write, again, delivery.start, redelivery?.start)]
  }
  return []
}

/** Returns the sends and calls that the finding reports as repeated, unexpected or different from a row. */
function outputsInQuestion(context: DetectorContext): ServiceAttempt[] {
  const { finding, activity } = context
  const { id = activity?.id, place: sink, limit } = builtInEvidence(finding)
  const outputs = attemptLog(context).attempts.filter(
    one => one.kind !== 'statement' && mayHaveWritten(one) && (sink === undefined || touchesSink(one, sink)),
  )
  const state = stateEvidenceOf(finding)
  if (state !== undefined) return state.difference === 'missing' ? [] : attemptsOnRow(outputs, state)
  const isReported = reportsDuplicate(finding) || limit === 'mismatchedValues'
  return isReported ? outputs.filter(({ ids }) => ids.includes(String(id))) : []
}

/**
 * Whether the write is for the same input as the output, and its transaction was open when the output was sent. The
 * write itself may come later, because an ORM flushes just before the commit.
 */
function isOpenDuring(write: ServiceAttempt, output: ServiceAttempt): boolean {
  const { transaction, isWrite, deliveries } = write
  if (
    !isWrite ||
    transaction === undefined ||
    !deliveries.some(one => output.deliveries.includes(one) && one.endIndex > output.index)
  )
    return false
  const { queries } = transaction
  const { index, end } = queries.at(-1)!
  const endedAt = end?.data.isOpen === false ? index : Infinity
  if (queries[0]!.index > output.index || endedAt < output.index) return false
  // An outbox relay also sends within a transaction, but what it sends has been committed before.
  const isFound = (id: string): boolean =>
    queries.some(one => one.end?.data.result.includes(id) && !(one.data.uncut ?? one.data.sql).includes(id))
  return !output.ids.some(isFound) && (write.ids.length > 0 || output.ids.length === 0 || write.index < output.index)
}

function isRolledBack(write: ServiceAttempt, context: DetectorContext): boolean {
  const last = write.transaction!.queries.at(-1)!
  if (changesNothing(write.query!)) return false
  if (!isCommit(last)) return write.effect === 'none'
  if (last.end !== undefined) return last.end.data.error !== null || last.end.data.result.startsWith('ROLLBACK')
  // The COMMIT got no response, so only the record shows whether it has arrived.
  return !attemptLog(context).attempts.some(one => one.transaction === write.transaction && mayHaveWritten(one))
}
