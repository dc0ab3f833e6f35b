/**
 * `bank`: transfers between accounts keep the total, so the balances of every read add up to it (Jepsen's bank test, a
 * test of snapshot isolation). A `read` completes with a map of balances; `transfer` moves `amount` from `from` to
 * `to`.
 *
 * The total comes from the options or the workload, or else from a read that ended before the first transfer began.
 * Later reads cannot give it, because money may be lost before all of them. They must still agree with each other, but
 * the verdict is then unknown, as it is without a successful read. The accounts default to those that reads show most
 * often. A balance below zero is wrong unless `negativeBalances` is set. Like Jepsen's checker, this checker checks only
 * reads, not the effect of each transfer on its two accounts: use a transactional checker for that.
 */
import type { Json, Operation } from '../../src/history/operation.ts'
import { type Amount, amountJson, amountOf } from '../amount.ts'
import type { Checker, CheckContext, CheckResult, ExplanationStep, HistoryCheck } from '../contract.ts'
import { type FindingBody, FindingCollector } from '../finding-collector.ts'
import { oneByOne } from '../one-by-one.ts'
import { type BankAnswer, balancesOf, BankReads, isNegative } from './bank-reads.ts'
import { unknownFunction } from './recorded-values.ts'
import { coded } from '../verdict.ts'
import { IGNORED, type ResultType } from '../result-types.ts'
import { isFields } from '../../src/base/kinds.ts'

export interface BankOptions {
  readonly total?: Amount
  readonly accounts?: readonly string[]
  /** Accounts may be overdrawn. */
  readonly negativeBalances?: boolean
}

type BankAnomaly = 'unexpected-account' | 'missing-balance' | 'wrong-total' | 'negative-balance'

const BALANCES: ResultType = {
  expected: 'an object with a whole number for each account',
  // A balance of null is the anomaly `missing-balance`.
  accepts: result =>
    isFields(result) && Object.values(result).every(one => one === null || amountOf(one as Json) !== undefined),
}

export function bankChecker(options: BankOptions = {}): Checker {
  return {
    name: 'bank',
    describes: 'transfers never change the total, so the balances of every read add up to it',
    results: { transfer: IGNORED, read: BALANCES },
    concerns: ({ f }) => f === 'read' || f === 'transfer',
    ...oneByOne((context): HistoryCheck => {
      const reads = new BankReads()
      let opening: readonly BankAnswer[] | undefined
      return {
        add(operation) {
          const { process, f, type } = operation
          if (process === 'nemesis') return
          if (f !== 'read' && f !== 'transfer') throw unknownFunction(operation, 'bank', ['read', 'transfer'])
          if (f === 'read' && type === 'ok') reads.add(operation)
          if (f === 'transfer') opening ??= reads.answers
        },
        finish: () => checkReads(reads, opening ?? reads.answers, options, context),
      }
    }),
  }
}

const NO_TOTAL =
  'No read before the first transfer shows all accounts, so money may have been lost before all reads. Give the ' +
  'opening total with --total, or as `total` in the options of the checker.'

/** @param opening what the reads before the first transfer have shown */
function checkReads(
  reads: BankReads,
  opening: readonly BankAnswer[],
  options: BankOptions,
  context: CheckContext,
): CheckResult {
  const found = new FindingCollector('bank', context.guarantees)
  if (reads.count === 0) return found.result(coded('incomplete-history', 'The accounts were never read.'))
  const accounts = new Set(options.accounts ?? reads.usualAccounts)
  const hasAllAccounts = (answer: BankAnswer): boolean =>
    answer.accounts.length === accounts.size && answer.accounts.every(account => accounts.has(account))
  const firstTotal = (answers: readonly BankAnswer[]) => answers.find(({ total }) => total !== undefined)?.total
  const knownTotal = options.total ?? context.total ?? firstTotal(opening.filter(hasAllAccounts))
  const total = knownTotal ?? firstTotal(reads.answers.filter(hasAllAccounts)) ?? firstTotal(reads.answers)
  const anomalous = reads.answers.flatMap(answer => {
    const anomaly = anomalyOf(answer, total, accounts, options.negativeBalances === true)
    return anomaly === undefined ? [] : [{ anomaly, answer }]
  })
  // `BankReads` keeps only some reads. They are added in the order of the history, because the collector shows the
  // first instances of an anomaly. The other reads are counted afterwards: `count` needs an earlier `add`.
  const kept = anomalous.flatMap(({ anomaly, answer }) => answer.first.map(read => ({ anomaly, answer, ...read })))
  for (const { anomaly, answer, operation } of kept.sort((a, b) => a.place - b.place))
    found.add(anomaly, () =>
      bodyOf(anomaly, operation, answer.total, { total, isKnown: knownTotal !== undefined }, accounts),
    )
  for (const { anomaly, answer } of anomalous) found.count(anomaly, answer.count - answer.first.length)
  return found.result(coded('incomplete-history', knownTotal === undefined ? NO_TOTAL : undefined))
}

/** Checks in the same order as Jepsen, and reports only the first violation of each read. */
function anomalyOf(
  answer: BankAnswer,
  total: Amount | undefined,
  accounts: ReadonlySet<string>,
  negativeBalances: boolean,
): BankAnomaly | undefined {
  if (answer.accounts.some(account => !accounts.has(account))) return 'unexpected-account'
  if (answer.total === undefined) return 'missing-balance'
  if (answer.total !== total) return 'wrong-total'
  return answer.isOverdrawn && !negativeBalances ? 'negative-balance' : undefined
}

function bodyOf(
  anomaly: BankAnomaly,
  operation: Operation,
  sum: Amount | undefined,
  { total, isKnown }: { readonly total: Amount | undefined; readonly isKnown: boolean },
  accounts: ReadonlySet<string>,
): FindingBody<BankAnomaly> {
  const { index } = operation
  const balances = balancesOf(operation)
  const steps = [stepOf(operation, balances)]
  const namesOf = (isMeant: (balance: Json) => boolean): string[] =>
    balances.filter(([, balance]) => isMeant(balance)).map(([account]) => account)
  switch (anomaly) {
    case 'unexpected-account': {
      const strangers = balances.map(([account]) => account).filter(account => !accounts.has(account))
      return {
        title: `A read shows the unknown account ${strangers[0]}.`,
        evidence: { read: index, accounts: strangers },
        steps,
        contradiction: `The accounts of this test are ${[...accounts].join(', ')}.`,
      }
    }
    case 'missing-balance': {
      const without = namesOf(balance => balance === null)
      return {
        title: `A read shows account ${without[0]} without a balance.`,
        evidence: { read: index, accounts: without },
        steps,
        contradiction: 'Every account has a balance at all times.',
      }
    }
    case 'wrong-total':
      return {
        title: `A read adds up to ${sum}, but ${isKnown ? 'the total is' : 'another read to'} ${total}.`,
        evidence: { read: index, sum: amountJson(sum!), total: amountJson(total!) },
        steps,
        contradiction: isKnown
          ? `Transfers never change the total of ${total}; however, this read adds up to ${sum}: it saw only one ` +
            'side of a transfer, or one side was lost.'
          : 'Transfers never change the total; however, these reads differ: one of them saw only one side of a ' +
            'transfer, or one side was lost.',
      }
    case 'negative-balance': {
      const overdrawn = namesOf(isNegative)
      return {
        title: `A read shows account ${overdrawn[0]} below zero.`,
        evidence: { read: index, accounts: overdrawn },
        steps,
        contradiction: 'A transfer is rejected if the balance of the account is too low.',
      }
    }
  }
}

function stepOf({ process, index, time }: Operation, balances: readonly (readonly [string, Json])[]): ExplanationStep {
  const shown = balances.slice(0, 12).map(([account, balance]) => `${account}: ${JSON.stringify(balance)}`)
  return { text: `Process ${process} reads ${shown.join(', ')}.`, operation: index, time }
}
