/** Clients that run random operations on a few directories, and record what each of their sessions saw, in order. */
import type { Task } from '../../../../src/base/task.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import { openSession } from '../../../../src/kafka/zookeeper/ensemble/client/open-session.ts'
import type {
  Check,
  Request,
  Response,
  Session,
  SessionState,
  WatchEvent,
  Write,
} from '../../../../src/kafka/zookeeper/ensemble/session.ts'
import { create, read, setData, SETTINGS } from './ensemble.ts'

export const DIRECTORIES = ['/a', '/b', '/c', '/d']
const NAMES = ['x', 'y']

export interface Random {
  below(bound: number): number
  of<T>(choices: readonly T[]): T
}

/** `invoked` and `returned` count the events of the whole run. */
export interface Call {
  readonly request: Request
  readonly invoked: number
  /** False while the session has had no connection since the call. */
  isSent: boolean
  returned?: number
  response?: Response
}

export interface SessionRecord {
  readonly session: Session
  readonly calls: Call[]
  /** Responses and watch events in the order of their delivery. */
  readonly delivered: (Call | WatchEvent)[]
}

export class RandomSessions {
  readonly records: SessionRecord[] = []
  /** Clients that have read everything once more at the end. */
  finished = 0
  isFinishing = false
  private readonly random: Random
  private readonly servers: readonly string[]
  private readonly maxPauseUs: number
  private events = 0
  /** What some client saw last, so that conditional writes often succeed. */
  private readonly versions = new Map<string, number>()

  constructor(random: Random, servers: readonly string[], maxPauseUs: number) {
    this.random = random
    this.servers = servers
    this.maxPauseUs = maxPauseUs
  }

  *client(env: Env): Task<void> {
    const { random } = this
    let record = this.open(env)
    while (!this.isFinishing) {
      if (random.below(150) === 0) yield* record.session.close().wait()
      if (record.session.state === 'expired' || record.session.state === 'closed') record = this.open(env)
      const pipelined = Array.from({ length: random.of([1, 1, 1, 3]) }, () => this.submit(record, this.anyRequest()))
      yield* pipelined.at(-1)!.wait()
      yield* env.sleep(random.below(this.maxPauseUs)).wait()
    }
    while (!(yield* this.readEverything(record))) if (record.session.state === 'expired') record = this.open(env)
    this.finished++
  }

  private *readEverything(record: SessionRecord): Task<boolean> {
    const barrier = setData('/', 'barrier')
    const reads = DIRECTORIES.flatMap(directory => [
      read('getChildren', directory),
      ...NAMES.map(name => read('getData', `${directory}/${name}`)),
    ])
    const responses = [barrier, ...reads].map(request => this.submit(record, request))
    yield* responses.at(-1)!.wait()
    return responses.every(response => !isLost(response.result()))
  }

  private open(env: Env): SessionRecord {
    const delivered: SessionRecord['delivered'] = []
    const calls: Call[] = []
    const onState = (state: SessionState): void => {
      if (state === 'connected') for (const call of calls) call.isSent ||= call.response === undefined
    }
    const onWatch = (event: WatchEvent) => delivered.push(event)
    const session = openSession(env, { ...SETTINGS, servers: this.servers, onState, onWatch })
    this.records.push({ session, calls, delivered })
    return this.records.at(-1)!
  }

  private submit({ session, calls, delivered }: SessionRecord, request: Request) {
    const call: Call = { request, invoked: ++this.events, isSent: session.state === 'connected' }
    calls.push(call)
    const future = session.submit(request)
    future.onSettled(() => {
      const response = (call.response = future.result())
      call.returned = ++this.events
      delivered.push(call)
      if ('path' in request && response.stat !== undefined) this.versions.set(request.path, response.stat.version)
    })
    return future
  }

  private anyRequest(): Request {
    const { random } = this
    const directory = random.of(DIRECTORIES)
    const kind = random.below(10)
    if (kind < 1) return read('getChildren', directory, random.below(2) === 0)
    if (kind < 4)
      return read(random.of(['getData', 'exists']), `${directory}/${random.of(NAMES)}`, random.below(2) === 0)
    if (kind < 8) return this.anyWrite(directory)
    const path = `${directory}/${random.of(NAMES)}`
    const check: Check = { op: 'check', path, version: this.versions.get(path) ?? 0 }
    return { op: 'multi', operations: [random.of([check, this.anyWrite(directory)]), this.anyWrite(directory)] }
  }

  private anyWrite(directory: string): Write {
    const { random } = this
    const path = `${directory}/${random.of(NAMES)}`
    const data = String(this.events)
    const version = random.of([-1, this.versions.get(path) ?? 0])
    const kind = random.below(10)
    if (kind < 1) return create(`${directory}/s`, random.of(['persistent-sequential', 'ephemeral-sequential']), data)
    if (kind < 4) return create(path, random.of(['persistent', 'ephemeral']), data)
    return kind < 9 ? setData(path, data, version) : { op: 'delete', path, version }
  }
}

/** The request may or may not have been executed. */
export const isLost = ({ code }: Response): boolean => code === 'CONNECTIONLOSS' || code === 'SESSIONEXPIRED'
