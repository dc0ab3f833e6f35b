/**
 * The reads of a bank, counted by what they show: the accounts, the total, and whether an account is overdrawn. Of each
 * kind of answer only the first reads are kept, which are enough to explain an anomaly. The accounts are known only
 * at the end, as they may be those that most reads show.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import { type Amount, amountOf, plus } from '../amount.ts'
import { KEPT_INSTANCES } from '../finding-collector.ts'

/** Between the names of accounts. */
const SEPARATOR = '\u0000'

/** All reads that show the same. */
export interface BankAnswer {
  readonly accounts: readonly string[]
  /** Undefined when the balance of an account is null. */
  readonly total: Amount | undefined
  readonly isOverdrawn: boolean
  count: number
  /** False: enough other reads are kept that show the same anomaly, whatever the right total is. */
  readonly isKept: boolean
  /** The first of these reads, with their places among all reads. */
  readonly first: { readonly place: number; readonly operation: Operation }[]
}

export class BankReads {
  count = 0
  private readonly byAnswer = new Map<string, BankAnswer>()
  /** By accounts: the number of answers that differ only in their total. */
  private readonly variants = new Map<string, number>()
  private readonly accounts = new Tally<string>()
  /** By the names of the accounts as a read lists them: the same names in sorted order. */
  private readonly sorted = new Map<string, string>()

  /** In the order of their first reads. */
  get answers(): BankAnswer[] {
    return [...this.byAnswer.values()]
  }

  /** The accounts that occur most often. */
  get usualAccounts(): readonly string[] {
    return this.accounts.most!.split(SEPARATOR)
  }

  /** `read` must have succeeded. @throws TrialError('input') */
  add(read: Operation): void {
    const balances = balancesIn(read)
    let total: Amount | undefined = 0
    let isOverdrawn = false
    for (const account in balances) {
      const balance = balances[account]!
      const amount = amountOf(balance)
      if (amount === undefined && balance !== null)
        throw new TrialError('input', `operation ${read.index}: the balance of ${account} is not a whole number`)
      total = amount === undefined || total === undefined ? undefined : plus(total, amount)
      if (isNegative(balance)) isOverdrawn = true
    }
    const names = Object.keys(balances)
    const accounts = this.sortedNames(names)
    this.accounts.add(accounts)
    const answer = this.answerOf(names, accounts, total, isOverdrawn)
    answer.count++
    if (answer.isKept && answer.first.length < KEPT_INSTANCES) answer.first.push({ place: this.count, operation: read })
    this.count++
  }

  private sortedNames(names: readonly string[]): string {
    const listed = names.join(SEPARATOR)
    let sorted = this.sorted.get(listed)
    if (sorted === undefined) {
      sorted = names.toSorted().join(SEPARATOR)
      this.sorted.set(listed, sorted)
    }
    return sorted
  }

  /** `accounts`: the names in sorted order. */
  private answerOf(
    names: readonly string[],
    accounts: string,
    total: Amount | undefined,
    isOverdrawn: boolean,
  ): BankAnswer {
    const key = `${total} ${isOverdrawn} ${accounts}`
    let answer = this.byAnswer.get(key)
    if (answer === undefined) {
      const isKept = isOverdrawn || total === undefined || this.countVariant(accounts) <= KEPT_INSTANCES + 1
      answer = { accounts: names, total, isOverdrawn, count: 0, isKept, first: [] }
      this.byAnswer.set(key, answer)
    }
    return answer
  }

  /**
   * Counts an answer with a new total for these accounts, and returns the number of such answers. Only one of them can
   * have the right total, so all others show an anomaly.
   */
  private countVariant(accounts: string): number {
    const count = (this.variants.get(accounts) ?? 0) + 1
    this.variants.set(accounts, count)
    return count
  }
}

/** Counts values, and knows the most frequent value. If several are equally frequent, it is the first to become so. */
class Tally<T> {
  most: T | undefined = undefined
  private largest = 0
  private readonly counts = new Map<T, number>()

  add(value: T): void {
    const count = (this.counts.get(value) ?? 0) + 1
    this.counts.set(value, count)
    if (count <= this.largest) return
    this.largest = count
    this.most = value
  }
}

export function balancesOf(read: Operation): (readonly [account: string, balance: Json])[] {
  return Object.entries(balancesIn(read))
}

export function isNegative(balance: Json): boolean {
  return (amountOf(balance) ?? 0) < 0
}

function balancesIn({ value, index }: Operation): { readonly [account: string]: Json } {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new TrialError(
      'input',
      `operation ${index}: the result of a read must be a map of balances`,
      'for example {"0": 10, "1": 5}, in EDN {0 10, 1 5}',
    )
  return value as { readonly [account: string]: Json }
}
