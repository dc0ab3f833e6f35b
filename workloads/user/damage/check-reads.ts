/**
 * Keeps copies of all that a user's check reads of a trial, and answers its further calls from them, with a damage. So
 * no damage, and no query that follows from one, ever reaches a database.
 */
import { inspect, isDeepStrictEqual } from 'node:util'
import { copyValue } from '../../../src/base/copy-value.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import { inTurns } from '../../../src/base/in-turns.ts'
import { type Damage, damagesOf } from './damages.ts'
import type { FinishedTrial } from '../scripts/finished-trial.ts'
import type { UserHistory } from '../scripts/user-history.ts'

/** How a check gets the parts of a trial, and the results of its queries. */
export interface TrialReader {
  part<T>(name: 'history' | 'log' | 'database' | 'requests' | 'calls', get: () => T): T
  /** @param args the statement, command or collection, and then its values */
  query<T>(database: string, args: readonly unknown[], run: () => T): T
}

export const UNRECORDED: TrialReader = { part: (_name, get) => get(), query: (_database, _args, run) => run() }

/** The parts by their names, and the results of each query in their order. */
type Answers = ReadonlyMap<string, readonly unknown[]>
/** Returns the answers that it changes. */
type DamagedAnswers = () => Answers

const keyOf = (...query: readonly unknown[]): string =>
  inspect(query, { depth: null, maxArrayLength: null, maxStringLength: null })

export class CheckReads implements TrialReader {
  private readonly answers = new Map<string, unknown[]>()
  /** The keys of the queries that differ only in their values, and so get a damage together. */
  private readonly statements = new Map<string, Set<string>>()

  part<T>(name: string, get: () => T): T {
    const value = get()
    if (!this.answers.has(name)) this.answers.set(name, [copyValue(value)])
    return value
  }

  query<T>(database: string, args: readonly unknown[], run: () => T): T {
    const value = run()
    const key = keyOf(database, args)
    const statement = keyOf(database, args[0])
    if (!this.answers.has(key)) this.answers.set(key, [])
    this.answers.get(key)!.push(copyValue(value))
    this.statements.set(statement, (this.statements.get(statement) ?? new Set()).add(key))
    return value
  }

  /** A check may assert just that such a read finds nothing, as a query for wrong rows does. */
  get hasEmptyRead(): boolean {
    const queried = new Set([...this.statements.values()].flatMap(keys => [...keys]))
    const parts = [...this.answers.keys()].filter(key => !queried.has(key)).map(name => [name])
    return [...parts, ...this.statements.values()].some(keys =>
      [...keys].every(key => this.answers.get(key)!.every(isEmpty)),
    )
  }

  /** Answers one call of the check. A query that the trial has not answered finds nothing. */
  reader(damaged: Answers = new Map()): TrialReader {
    const answersTo = (key: string) => damaged.get(key) ?? this.answers.get(key) ?? []
    const parts = new Map<string, unknown>()
    const asked = new Map<string, number>()
    return {
      part(name, get) {
        if (!parts.has(name)) parts.set(name, copyValue(answersTo(name)[0] ?? get()))
        return parts.get(name) as never
      },
      query(database, args) {
        const key = keyOf(database, args)
        const turn = asked.get(key) ?? 0
        asked.set(key, turn + 1)
        const answers = answersTo(key)
        return (turn < answers.length ? copyValue(answers[turn]) : database === 'redis' ? null : []) as never
      },
    }
  }

  /** One reader for each damage that changes something. The topics, functions and statements take turns. */
  *damagedReaders(topics: readonly string[]): Iterable<TrialReader> {
    const ofPart = <T>(name: string, damages: (value: T) => (() => unknown)[][]): DamagedAnswers[][] =>
      (this.answers.get(name) ?? [])
        .flatMap(value => damages(value as T))
        .map(all => all.map(damaged => () => new Map([[name, [damaged()]]])))
    const groups = [
      ...[...this.statements.values()].map(keys => this.ofStatement([...keys])),
      ...ofPart('database', ofDatabase),
      ...ofPart('calls', ofList),
      ...ofPart('requests', ofList),
      ...ofPart<FinishedTrial['log']>('log', log => ofLog(log, topics)),
      ...ofPart('history', ofHistory),
    ]
    for (const damage of inTurns(groups)) {
      const damaged = damage()
      if ([...damaged].some(([key, all]) => !isDeepStrictEqual(all, this.answers.get(key)))) yield this.reader(damaged)
    }
  }

  private ofStatement(keys: readonly string[]): DamagedAnswers[] {
    // A reply of Redis may be a single value.
    const apply = (damage: Damage, answer: unknown): unknown =>
      Array.isArray(answer) ? damage(answer) : (damage([answer])[0] ?? null)
    const withDamage = (damage: Damage, key: string) => this.answers.get(key)!.map(answer => apply(damage, answer))
    return damagesOf(keys.flatMap(key => this.answers.get(key)!.flat())).map(
      damage => () => new Map(keys.map(key => [key, withDamage(damage, key)])),
    )
  }
}

function isEmpty(answer: unknown): boolean {
  if (answer === null || typeof answer !== 'object') return answer === null
  return (answer instanceof Map ? answer.size : Object.keys(answer).length) === 0
}

const ofList = (all: readonly unknown[]) => [damagesOf(all).map(damage => () => damage(all))]

function ofDatabase(database: FinishedTrial['database']) {
  const rows = [...database].map(([key, value]) => ({ key, value }))
  const toMap = (damaged: readonly unknown[]) => new Map((damaged as typeof rows).map(row => [row.key, row.value]))
  return [damagesOf(rows).map(damage => () => toMap(damage(rows)))]
}

function ofLog(log: FinishedTrial['log'], topics: readonly string[]) {
  const byTopic = groupBy(Object.keys(log), partition => partition.slice(0, partition.lastIndexOf('-')))
  const ofTopics = [...byTopic.values()].map(partitions =>
    damagesOf(partitions.flatMap(name => log[name]!)).map(damage => () => {
      const all = Object.entries(log).map(
        ([name, one]) => [name, partitions.includes(name) ? damage(one) : one] as const,
      )
      return Object.fromEntries(all.filter(([, records]) => records.length > 0))
    }),
  )
  // A check may assert that a topic, such as that of dead letters, gets no record.
  const repeated = Object.values(log).flat().slice(0, 1)
  const empty = topics.filter(topic => !byTopic.has(topic))
  return [...ofTopics, empty.map(topic => () => ({ ...log, [`${topic}-0`]: repeated }))]
}

/** Damages the completions of each function. The other fields of an operation are not its result. */
function ofHistory(history: UserHistory) {
  const completions = history.filter(({ type, process }) => type !== 'invoke' && process !== 'nemesis')
  const asType =
    (type: string): Damage =>
    all =>
      all.map(one => ({ ...(one as object), type }))
  return [...groupBy(completions, ({ f }) => f).values()].map(own => {
    const places = new Map(own.map((one, at) => [one, at]))
    const damages = damagesOf(own, path => /^\.(?:value|time)\b/.test(path))
    return [asType('fail'), ...damages, asType('info'), asType('ok')].map(damage => () => {
      const damaged = damage(own)
      const at = (place: number) => damaged.slice(place, place === own.length - 1 ? undefined : place + 1)
      return history.flatMap(one => (places.has(one) ? at(places.get(one)!) : [one]))
    })
  })
}
