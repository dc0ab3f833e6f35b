/**
 * Runs the record searches of `trial init` (search.ts) for all topics in one run of a service. The probe hands each
 * record straight to the handler and waits for the work to end, so it can attribute all activity to that record.
 */
import type { Task } from '../../base/task.ts'
import { type Micros, msToUs, US_PER_MS } from '../../base/time.ts'
import type { EndedStatement, ProbedProcess, ServiceProbe } from '../../service/hosting/probe.ts'
import { idsIn, type SideEffect } from '../../service/side-effects.ts'
import { BackgroundRetries } from './background-retries.ts'
import type { Hints } from './hints.ts'
import { textOf, WATCHER } from './instrument.ts'
import { LIBRARIES, Libraries, type ProbedRecord, rewriterOf } from './libraries.ts'
import { isErrorLine } from './log-levels.ts'
import { type Experiment, isForFailures, type Outcome, REPLIES } from './outcome.ts'
import { bytesOf, FIRST_PROBED_ID, patternOf, recordOf } from './probe-input.ts'
import type { RecordKind } from './record-plan.ts'
import { rowAt, type SeededRow, seededRows, StatementReader } from './rows.ts'
import { type Found, Search, type SearchOptions } from './search.ts'
import { leafValue, pathOf, type Shape, valueAt } from './shape.ts'
import { placeOf, writtenTable } from './sql.ts'
import { storeTablesIn } from './store-tables.ts'
import { type ProbedTables, Tables } from './tables.ts'
import { Watcher } from './watcher.ts'

/** The limit of virtual time for all topics together. */
export const MAX_PROBE_MS = 3_000_000
const MAX_START_MS = 40_000
const MAX_HANDLER_MS = 40_000
/** Restarts are limited because each takes much processor time. */
const MAX_STARTS = 25
/** Whatever a service starts after its consumer, such as a producer, should be ready after this time. */
const WARM_UP_MS = 2_000
/** The first limit on the wait for a side effect. It is enough for most services that write in batches. */
const PATIENCE_MS = 1_200
const MAX_PATIENCE_MS = 40_000
const HANGS = 'the handler did not return'
const MIN_TO_EXHAUST = 3
const STEP_MS = 20
const QUIET_MS = 60
/** At one record for each step, this fills a buffer of 100 records. */
const MAX_FILLING_MS = 100 * STEP_MS

export interface Learned extends Found {
  readonly rows: readonly SeededRow[]
  /** The shapes of `others`, each with its seeded rows. */
  readonly kinds?: readonly RecordKind[]
}

interface Running {
  readonly id: number
  readonly experiment: Experiment
  readonly watcher: Watcher
  readonly statements: EndedStatement[]
  readonly seeded: readonly SideEffect[]
  /** The lengths of the log and of `sent` when the experiment began. */
  readonly from: { readonly log: number; readonly sent: number }
  readonly cleanups: (() => void)[]
  fatal: string | undefined
  delayMs: number
}

export class Probe implements ServiceProbe {
  readonly rewriterOf = rewriterOf
  readonly learned = new Map<string, Learned>()
  private readonly hints: Hints
  private readonly waiting: SearchOptions[]
  private search: { readonly of: Search; readonly steps: ReturnType<Search['run']>; next: Experiment } | undefined
  private running: Running | undefined
  private previous: Running | undefined
  private libraries = new Libraries()
  private tables: ProbedTables | undefined
  private process!: ProbedProcess
  /** The produced records, the HTTP calls, and the writes that cannot be read back from `tables`. */
  private readonly sent: SideEffect[] = []
  /** How long to wait for a record's first side effect. The time grows when a side effect arrives too late. */
  private patienceMs = PATIENCE_MS
  private wasImpatient = false
  /** Maps the id of each record of this topic that had no side effect to the time at which its handler returned. */
  private readonly silent = new Map<number, Micros>()
  /** Topics whose handler has not returned even in a new process. */
  private readonly hanging = new Set<string>()
  private readonly retries = new BackgroundRetries()
  private calls = 0
  private activity = 0
  private starts = 0
  private nextId = FIRST_PROBED_ID

  constructor(topics: readonly SearchOptions[], hints: Hints) {
    this.waiting = [...topics]
    this.hints = hints
  }

  queried(statement: EndedStatement): void {
    this.activity++
    this.running?.statements.push(statement)
    const place = placeOf(statement)
    const text = statement.sql
    if (place !== undefined) this.noteLate(text)
    if (place && statement.rows > 0 && (!this.tables || statement.place)) this.sent.push({ sink: place, text })
  }

  produced(record: SideEffect): void {
    this.activity++
    this.sent.push(record)
    this.noteLate(record.text)
  }

  private noteLate(text: string): void {
    for (const id of idsIn(text)) {
      const lateMs = (this.process.env.now() - (this.silent.get(id) ?? Infinity)) / US_PER_MS
      if (lateMs <= this.patienceMs || this.patienceMs === MAX_PATIENCE_MS) continue
      this.patienceMs = Math.min(2 * lateMs, MAX_PATIENCE_MS)
      this.wasImpatient = true
    }
  }

  /** Is called after the run. A search that the end of the run has cut short counts as unsuccessful. */
  close(): void {
    this.release()
    const best = this.search?.of.best
    if (best === undefined) return
    const shape = new Map([...best.shape].filter(([path]) => path.startsWith('value')))
    this.learned.set(this.waiting[0]!.topic, { ...best, shape, hasEffect: false, experiments: 0, rows: [] })
  }

  *run(process: ProbedProcess): Task<void> {
    this.process = process
    setGlobal(LIBRARIES, (this.libraries = new Libraries()))
    if (this.running === undefined) this.release()
    else {
      this.running.fatal ??= this.watch.ends.at(-1) ?? 'the process has ended'
      this.conclude(this.running)
    }
    if (++this.starts > MAX_STARTS || this.waiting.length === 0) return
    const isReady = ({ topic }: SearchOptions): boolean => this.libraries.handlersOf(topic).length > 0
    yield* this.until(MAX_START_MS, () => this.waiting.every(isReady))
    yield* this.retries.warmUp(process, WARM_UP_MS)
    const database = process.runState.postgresDatabase
    this.tables ??= database === undefined ? storeTablesIn(process.runState) : new Tables(database)
    for (let options, handled = 0; (options = this.waiting[0]) !== undefined;) {
      if (this.search === undefined && !isReady(options)) this.waiting.shift()
      else {
        this.search ??= startSearch(options)
        const running = yield* this.experiment(options, this.search.next)
        // Failed records may have used up a connection pool, so this record is tried again in a new process.
        if (running.fatal === HANGS && handled >= MIN_TO_EXHAUST && !this.hanging.has(options.topic)) {
          this.release()
          yield* this.restart()
        }
        if (running.fatal === HANGS) this.hanging.add(options.topic)
        handled++
        this.conclude(running)
        const mayRetry = running.fatal === undefined && hasFailed(running) && this.starts < MAX_STARTS
        if (mayRetry && this.waiting.length > 0 && (yield* this.retries.goOn(process, running.from.log)))
          yield* this.restart()
      }
    }
  }

  private *restart(): Task<void> {
    this.process.enter(this.libraries.exit)
    yield* this.until(MAX_START_MS, () => false)
  }

  private *experiment({ topic }: SearchOptions, experiment: Experiment): Task<Running> {
    const running = (this.running = this.prepared(experiment))
    const { id, watcher } = running
    const { parse } = JSON
    const fed = bytesOf(valueAt(experiment.shape, 'value', id) ?? {}).toString()
    let record: ProbedRecord
    try {
      record = recordOf(topic, experiment.shape, id, this.process.runState)
    } catch (error) {
      return Object.assign(running, { fatal: `its schema refuses the record: ${textOf(error)}` })
    }
    let responded = this.watch.calls.length
    JSON.parse = (source, reviver) => {
      const { calls } = this.watch
      // Simulated HTTP hosts respond with `{}`. That response is replaced by the fields that the service needs.
      if (source !== '{}' || source === fed || responded === calls.length)
        return watcher.parsed(source, () => parse(source, reviver), fed)
      responded = calls.length
      const path = pathOf('responses', patternOf(calls.at(-1)!))
      return watcher.watched(valueAt(experiment.shape, path, id) ?? {}, path)
    }
    running.cleanups.push(() => void (JSON.parse = parse))
    setGlobal(WATCHER, watcher)
    yield* this.deliver(record, running)
    yield* this.quiet(running)
    const isOver = (): boolean =>
      running.fatal !== undefined || hasFailed(running) || this.sideEffectsOf(running).length > 0
    const { env } = this.process
    const returnedAt = env.now()
    const deadline = returnedAt + msToUs(Math.max(experiment.patienceMs, this.patienceMs))
    while (!isOver() && env.now() < deadline) {
      const before = this.activity + this.watch.calls.length
      yield* this.until((deadline - env.now()) / US_PER_MS, () => this.activity + this.watch.calls.length > before)
      yield* this.quiet(running)
      running.delayMs = (env.now() - returnedAt) / US_PER_MS
    }
    // Most records without side effects are just ignored, so only a search that suspects late work fills a buffer.
    if (!isOver() && (experiment.patienceMs > 0 || this.patienceMs > PATIENCE_MS)) yield* this.fill(topic, running)
    if (!isOver()) this.silent.set(id, returnedAt)
    return running
  }

  private *deliver(record: ProbedRecord, running: Running): Task<void> {
    const { watcher } = running
    let open = 0
    const handle = async (code: () => unknown): Promise<void> => {
      open++
      try {
        await code()
      } catch (error) {
        watcher.caught(error)
        running.fatal ??= textOf(error)
      }
      open--
    }
    for (const handler of this.libraries.handlersOf(record.topic))
      this.process.enter(() => void handle(() => handler.handle(record, watcher)))
    yield* this.until(MAX_HANDLER_MS, () => open === 0)
    if (open > 0) running.fatal ??= HANGS
  }

  /** A service may flush its buffer only when a record arrives, so it gets similar records until it reacts. */
  private *fill(topic: string, running: Running): Task<void> {
    const { env, runState } = this.process
    const { experiment, statements, watcher, from } = running
    const hasReacted = (): boolean =>
      running.fatal !== undefined ||
      statements.length + watcher.errors.length + watcher.objections.length > 0 ||
      this.allSent().length > from.sent
    for (const end = env.now() + msToUs(MAX_FILLING_MS); env.now() < end && !hasReacted();) {
      const stepEnd = env.now() + msToUs(STEP_MS)
      yield* this.deliver(recordOf(topic, experiment.shape, this.nextId++, runState), running)
      yield* this.until(STEP_MS, () => env.now() >= stepEnd)
    }
    yield* this.quiet(running)
  }

  private prepared(experiment: Experiment): Running {
    const { shape } = experiment
    const id = this.nextId++
    const rows = seededRows(shape, this.tables)
    const cleanups: (() => void)[] = []
    let fatal: string | undefined
    for (const { table, path, isShared } of rows) {
      this.tables!.refusal = undefined
      const remove = this.tables!.insert(table, rowAt(shape, path, id))
      if (isShared && remove !== undefined) cleanups.unshift(remove)
      if (this.tables!.refusal !== undefined) fatal ??= `a seeded row was refused: ${this.tables!.refusal}`
    }
    const seeded = rows.length === 0 ? [] : this.tables!.rowsWith(id)
    const from = { log: this.watch.log.length, sent: this.allSent().length }
    return {
      id,
      experiment,
      watcher: new Watcher(shape, id),
      statements: [],
      seeded,
      from,
      cleanups,
      fatal,
      delayMs: 0,
    }
  }

  /** Gives the outcome to the search, and takes its next experiment. */
  private conclude(running: Running): void {
    const outcome = this.outcomeOf(running)
    this.release()
    this.previous = running
    // After a late side effect the search starts over, because its outcomes may belong to other records.
    if (this.wasImpatient) return this.forgetSearch(this.patienceMs)
    const step = this.search!.steps.next(outcome)
    if (step.done !== true) return void (this.search!.next = step.value)
    const withRows = (shape: Shape): RecordKind => ({ shape, rows: seededRows(shape, this.tables) })
    const { shape, others = [] } = step.value
    this.learned.set(this.waiting.shift()!.topic, { ...step.value, ...withRows(shape), kinds: others.map(withRows) })
    this.forgetSearch(PATIENCE_MS)
  }

  private forgetSearch(patienceMs: number): void {
    this.search = undefined
    this.patienceMs = patienceMs
    this.wasImpatient = false
    this.silent.clear()
  }

  private release(): void {
    for (const cleanup of this.running?.cleanups ?? []) cleanup()
    this.running = undefined
    setGlobal(WATCHER, new Watcher(new Map(), 0))
  }

  private outcomeOf(running: Running): Outcome {
    const { id, watcher, statements, fatal, from, experiment, delayMs } = running
    const reader = this.tables && new StatementReader(experiment.shape, id, this.tables, this.hints)
    reader?.read(statements, watcher.errors)
    const refused = statements.find(({ error }) => error !== undefined)?.error
    const caught = watcher.errors.length > 0 ? textOf(watcher.errors[0]) : undefined
    const log = this.watch.log.slice(from.log)
    const logged = log.find(isErrorLine)
    if (caught === undefined && logged !== undefined) watcher.complained(log.join('\n'))
    const written = statements.flatMap(({ sql, rows }) => (rows > 0 ? (writtenTable(sql) ?? []) : []))
    const { previous } = this
    const sideEffects = this.sideEffectsOf(running)
    // A field that names a topic must be the same in all records.
    const topics = sideEffects.filter(({ sink }) => sink.startsWith('topic ') && idsIn(sink).has(id))
    const names = [...experiment.shape].flatMap(([path, field]) =>
      field.is === 'text' && topics.some(({ sink }) => sink.includes(String(leafValue(field, id))))
        ? { path, options: [/reply/i.test(path) ? REPLIES : field.template.replace(/-?\{id\}/g, '') || '7'] }
        : [],
    )
    return {
      id,
      isParsed: watcher.isParsed,
      reads: watcher.reads,
      demands: [...names, ...watcher.demands, ...(reader?.demands ?? [])],
      ideas: watcher.ideas,
      objections: watcher.objections,
      neededRows: reader?.needed ?? [],
      missedRows: reader?.missed ?? [],
      otherRows: reader?.others ?? [],
      onlyReads: statements.length > 0 && statements.every(one => placeOf(one) === undefined),
      coverage: new Set([
        ...watcher.coverage,
        ...statements.flatMap(({ sql, rows, error }) =>
          error === undefined ? `${rows > 0} ${sql.replace(/['\d][^]*/, '')}` : [],
        ),
      ]),
      sideEffects: topics.length > 0 ? [] : sideEffects,
      replyPlaces: Object.values(valueAt(experiment.shape, 'headers', id) ?? {}).map(name => `topic ${name}`),
      delayMs,
      writes: [
        ...written,
        ...this.allSent()
          .slice(from.sent)
          .map(({ sink }) => sink),
      ].filter(place => !isForFailures(place)).length,
      error: refused?.get('M') ?? caught ?? fatal ?? (logged && textOf(logged)),
      errorCode: refused?.get('C'),
      isFatal: fatal !== undefined,
      earlier: () => (previous === undefined ? [] : this.sideEffectsOf(previous)),
    }
  }

  private sideEffectsOf({ id, seeded, statements, from }: Running): readonly SideEffect[] {
    const sent = this.allSent().slice(from.sent)
    const hasWritten = statements.some(({ error, rows, sql }) => !error && (rows > 0 || /^\s*call/i.test(sql)))
    const rows = hasWritten ? (this.tables?.rowsWith(id) ?? []) : seeded
    const added = rows.filter(row => !seeded.some(({ text }) => text === row.text))
    const deleted = seeded.filter(({ sink }) => !rows.some(row => row.sink === sink))
    return [...sent, ...added, ...deleted].filter(({ text }) => idsIn(text).has(id))
  }

  private allSent(): readonly SideEffect[] {
    const calls = this.process.runState.sideEffects
    for (const call of calls.slice(this.calls)) this.produced(call)
    this.calls = calls.length
    return this.sent
  }

  private get watch() {
    return this.process.runState.given.watch!
  }

  /** Waits, for a limited time, until the service is idle: the handler may have left work running. */
  private *quiet({ watcher }: Running): Task<void> {
    const state = (): number => this.activity + watcher.coverage.size + this.watch.calls.length
    for (let before = -1, rounds = 0; before !== state() && rounds < 20; rounds++) {
      before = state()
      yield* this.process.env.sleep(msToUs(QUIET_MS)).wait()
    }
  }

  private *until(limitMs: number, condition: () => boolean): Task<void> {
    for (let ms = 0; ms < limitMs && !condition(); ms += STEP_MS) yield* this.process.env.sleep(msToUs(STEP_MS)).wait()
  }
}

const hasFailed = ({ watcher, statements }: Running): boolean =>
  watcher.errors.length > 0 || statements.some(({ error }) => error !== undefined)

function startSearch(options: SearchOptions): NonNullable<Probe['search']> {
  const of = new Search(options)
  const steps = of.run()
  return { of, steps, next: steps.next().value as Experiment }
}

const setGlobal = (name: string, value: unknown): void =>
  void Object.defineProperty(globalThis, name, { value, configurable: true, writable: true })
