/** Applies the checker `linearizable`, with the model `cas-register`, to the register in the history of a trial. */
import type { History, Operation } from '../../src/history/operation.ts'
import type { Checker, ExplanationStep, Finding } from '../contract.ts'
import { evidenceFor } from '../evidence/evidence.ts'
import { linearizabilityChecker } from './linearizability-checker.ts'
import { casRegister } from './models/cas-register.ts'
import { coded, withReason } from '../verdict.ts'

const NAME = 'cas-register'
/** A stale read needs two writes to be told: the one that it has seen, and the one that it has missed. */
const WRITES_SHOWN = 2
const register = linearizabilityChecker(casRegister)

export const casRegisterChecker: Checker = {
  name: NAME,
  describes: 'reads, writes and compare-and-sets of one register are linearizable',
  results: casRegister.results!,
  concerns: ({ f }) => casRegister.functions.includes(f),
  check(history, context) {
    const checked = register.check(history, context)
    const result = { ...checked, checker: NAME, findings: checked.findings.map(one => inWordsOfClients(one, history)) }
    const succeeded = history.filter(({ type }) => type === 'ok').map(({ f }) => f)
    const missing = succeeded.every(f => f === 'read') ? 'write' : succeeded.includes('read') ? undefined : 'read'
    return result.verdict === 'valid' && missing !== undefined
      ? withReason(result, coded('nothing-checked', `No ${missing} succeeded, so the history shows nothing.`))
      : result
  },
}

/** Names clients instead of processes, and adds the last writes before the result that has no explanation. */
function inWordsOfClients(finding: Finding, history: History): Finding {
  const { first, impossible, against, prefix, states } = evidenceFor('nonlinearizable', finding)!
  const callAt = (index: number | undefined): Call[] => {
    const invoked = history.find(operation => operation.index === index)
    const completed = invoked && history.find(one => one.index > invoked.index && one.process === invoked.process)
    return invoked === undefined ? [] : [{ invoked, completed }]
  }
  const indexOf = (operation: typeof impossible) => ('index' in operation ? operation.index : undefined)
  const [wrong] = callAt(indexOf(impossible))
  if (!first || wrong === undefined || states.length === 0) return finding
  const writes = (prefix?.end ?? []).flatMap(callAt).filter(({ invoked }) => invoked.f !== 'read')
  const earlier = [...writes.slice(-WRITES_SHOWN), ...against.map(indexOf).flatMap(callAt)]
  const state = states.join(' or ')
  return {
    ...finding,
    title: `${textOf(wrong)}, although the register is ${state}.`,
    steps: [...earlier.sort((a, b) => endOf(a) - endOf(b)), wrong].map(stepOf),
    contradiction:
      `The operations that completed earlier leave the register at ${state}; however, no order of the concurrent ` +
      'operations leads from there to this result.',
  }
}

interface Call {
  readonly invoked: Operation
  readonly completed: Operation | undefined
}

const endOf = ({ invoked, completed }: Call): number => (completed?.type === 'ok' ? completed : invoked).index

function stepOf(call: Call): ExplanationStep {
  const operation = call.invoked.index
  return call.completed?.type === 'ok'
    ? { text: `${textOf(call)}.`, operation, isReturn: true }
    : { text: `${textOf(call)}, with an unknown outcome.`, operation }
}

function textOf({ invoked: { node, process, f, value }, completed }: Call): string {
  const client = node ?? `Process ${process}`
  if (f === 'read') return `${client} reads ${JSON.stringify(completed?.value ?? null)}`
  if (f === 'write' || !Array.isArray(value)) return `${client} writes ${JSON.stringify(value)}`
  return `${client} replaces ${JSON.stringify(value[0])} with ${JSON.stringify(value[1])} by compare-and-set`
}
