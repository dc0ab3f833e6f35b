/**
 * Retells a cycle of transactions. Its checker lists the dependencies in the order of the cycle, whereas a story shows
 * the transactions in the order of time, and leaves the dependencies to the contradiction.
 */
import type { ExplanationStep, Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import { masked } from '../../src/base/secrets/secrets.ts'
import { valueText } from '../page/value-text.ts'
import { cycleOf } from './cycle.ts'

/** Returns no transactions unless the finding is a cycle that is short enough to be shown whole. */
function inOrderOfCompletion(finding: Finding) {
  if (finding.historyChecker?.isBuiltIn === false || cycleOf(finding)?.omitted !== 0) return []
  const transactions = [evidenceOf(finding).transactions ?? []].flat().filter(one => typeof one === 'object')
  return transactions.toSorted((a, b) => a.completed - b.completed)
}

/** Returns the index of the invocation whose result the other operations rule out, if the finding shows one. */
export function impossibleOperation(finding: Finding): number | undefined {
  const transactions = inOrderOfCompletion(finding)
  if (transactions.length === 0) return evidenceOf(finding).impossible?.index
  const { edges } = cycleOf(finding)!
  const missesWrite = transactions.findLast(({ name }) =>
    edges.some(({ type, from }) => type === 'rw' && from === name),
  )
  const seesWrite = transactions.findLast(({ name }) => edges.some(({ type, to }) => type === 'wr' && to === name))
  return (missesWrite ?? seesWrite ?? transactions.at(-1)!).invoked
}

/**
 * Returns any other finding unchanged.
 * @param clientOf names the client that has made an invocation
 */
export function withCycleRetold(finding: Finding, clientOf?: (invocation: number) => string | undefined): Finding {
  const transactions = inOrderOfCompletion(finding)
  if (transactions.length === 0) return finding
  const impossible = impossibleOperation(finding)
  const steps = transactions.map(({ name, process, invoked, value }): ExplanationStep => {
    const remark = invoked === impossible ? ' That closes the cycle.' : ''
    const text = `${name} of ${clientOf?.(invoked) ?? `process ${process}`} ends: ${valueText(masked(value))}.${remark}`
    return { text, operation: invoked, isReturn: true }
  })
  const dependencies = finding.steps.filter(({ operation }) => operation !== undefined)
  return {
    ...finding,
    steps: [...steps, ...finding.steps.filter(step => !dependencies.includes(step))],
    // The checker's own sentence has only the first and the last dependency.
    ...(transactions.length > 2 && { contradiction: dependencies.map(({ text }) => text).join(' ') }),
  }
}
