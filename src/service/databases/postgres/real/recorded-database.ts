/**
 * Records what the harness reads from a real PostgreSQL during a run: tables, the outcome of seeds, and the results of
 * a check's queries. A replay gets the same answers from the recording, without a server.
 */
import { createHash } from 'node:crypto'
import { TrialError } from '../../../../base/trial-error.ts'
import type { PostgresContent, PostgresTable } from '../content.ts'
import { PostgresError, type PostgresRow, type PostgresValue } from '../rows.ts'
import type { Databases, RefusedSeed } from './databases.ts'

/** An event of the recording. `question` is a hash, since seeds may hold secrets. */
export interface Answer {
  readonly kind: 'answer'
  readonly question: string
  readonly value?: unknown
  readonly error?: { readonly code: string; readonly message: string }
}

type Question = 'tables' | 'seededTables' | 'seed' | 'query' | 'advanceSequences' | 'volatileRoutines' | 'writeMark'

/** Gives the answer to a question. Only a live run calls `ask`. */
export type Answers = (question: string, ask: (databases: Databases) => unknown) => Answer

export const liveAnswers =
  (databases: Databases, keep: (answer: Answer) => void): Answers =>
  (question, ask) => {
    let answer: Answer
    try {
      answer = { kind: 'answer', question, value: JSON.stringify(ask(databases) ?? null, withInfinities) }
    } catch (error) {
      if (!(error instanceof PostgresError)) throw error
      answer = { kind: 'answer', question, error: { code: error.code, message: error.message } }
    }
    keep(answer)
    return answer
  }

/** Keeps Infinity and NaN as strings, because JSON would turn them into null. */
const withInfinities = (_key: string, value: unknown): unknown =>
  typeof value === 'number' && !Number.isFinite(value) ? String(value) : value

/** Replays the answers to each question in order. The last one repeats, as a report may ask more often than the run. */
export function recordedAnswers(recorded: readonly Answer[]): Answers {
  const left = new Map<string, Answer[]>()
  for (const answer of recorded) left.set(answer.question, [...(left.get(answer.question) ?? []), answer])
  return question => {
    const answers = left.get(question)
    if (answers !== undefined) return answers.length > 1 ? answers.shift()! : answers[0]!
    throw new TrialError(
      'input',
      'the recording has no answer of PostgreSQL to a query of `check` or to the seeds, so these have changed since',
      'replay the token instead, which runs the service and the server again',
    )
  }
}

export class RecordedDatabase implements PostgresContent {
  /** The first error of the harness. It is kept here because the code of a check might catch it. */
  failure: TrialError | undefined = undefined
  private readonly answers: Answers

  constructor(answers: Answers) {
    this.answers = answers
  }

  query(sql: string, values: readonly PostgresValue[] = []): readonly PostgresRow[] {
    return this.ask('query', sql, values)
  }

  tables(skipsLocked = false): readonly PostgresTable[] {
    return this.ask('tables', skipsLocked)
  }

  advanceSequences(count: number): void {
    this.ask('advanceSequences', count)
  }

  seed(statements: readonly string[]): RefusedSeed | undefined {
    return this.ask('seed', statements) ?? undefined
  }

  ask<Name extends Question>(name: Name, ...args: Parameters<Databases[Name]>): ReturnType<Databases[Name]> {
    const text = JSON.stringify(args, (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value))
    const question = `${name} ${createHash('sha256').update(text).digest('base64url').slice(0, 16)}`
    try {
      const { value, error } = this.answers(question, databases => Reflect.apply(databases[name], databases, args))
      if (error !== undefined) throw new PostgresError(error.code, error.message)
      return JSON.parse(value as string)
    } catch (error) {
      if (error instanceof TrialError) this.failure ??= error
      throw error
    }
  }
}
