/**
 * Implements the store engine for Redis and Valkey: it resets the real server for each trial, runs migrations and
 * seeds, serves clients, and reads keys for the checks.
 */
import { EPOCH_MS, type Millis } from '../../../base/time.ts'
import type { RedisDefinition } from '../../definition/definition.ts'
import type { SeedStep } from '../../definition/feeds/seeds.ts'
import { idsIn, type SideEffect } from '../../side-effects.ts'
import { StatementRefused, type StoreEngine, type StoreServer } from '../stores/engine.ts'
import type { FoundProgram } from '../stores/find-program.ts'
import type { StoreMachine } from '../stores/store-machine.ts'
import { waitOf } from './blocking.ts'
import { EverySecond } from './durability.ts'
import { Keyspace, type RedisSnapshot } from './keyspace.ts'
import { UNFINISHED_JOBS } from './lua.ts'
import { RedisIncarnation } from './redis-incarnation.ts'
import { RedisProcess } from './redis-process.ts'
import { followRedis } from './redis-transcript.ts'
import { type Command, fromUtf8, isError, plainOf, type Reply, textOf, textsOf, wordsOf } from './resp.ts'
import { translateDataCommand } from './command-translation.ts'

/** A job that is delayed for longer than this counts as a result, and the trial does not wait for it to run. */
const MAX_AWAITED_DELAY_MS = 300_000
/** Migrations, seeds and checks may not run these, since they would change the state of the harness's connection. */
const OF_CONNECTION = /^(?:multi|exec|discard|watch|hello|reset|quit|client|script|[ps]?(?:un)?subscribe)$/i

export const REDIS: StoreEngine<RedisDefinition, RedisSnapshot> = {
  program: {
    names: ['redis-server', 'valkey-server'],
    install: 'apt install redis-server, brew install redis, or micromamba install -c conda-forge redis-server',
    versionIn(output) {
      const [, name, version] = /^(Redis |Valkey )?[sS]erver v=(\S+)/.exec(output) ?? []
      return version && `${name ?? 'Valkey '}${version}`
    },
  },
  start: program => new RedisServer(program),
  follow: followRedis,
}

const commandsIn = (text: string): readonly Command[] =>
  text.split('\n').flatMap(line => (/^\s*(?:#|$)/.test(line) ? [] : [wordsOf(fromUtf8(line))]))

const wordOf = (value: unknown): string =>
  value instanceof Uint8Array
    ? Buffer.from(value).toString('latin1')
    : fromUtf8(typeof value === 'object' ? JSON.stringify(value) : String(value))

class RedisServer implements StoreServer<RedisDefinition, RedisSnapshot> {
  private readonly process: RedisProcess
  private keyspace: Keyspace
  private log: EverySecond | undefined = undefined
  private incarnation: RedisIncarnation | undefined = undefined
  /** The time that migrations see. */
  private startMs = EPOCH_MS
  private hadWorkers = false
  /** The database that SELECT has chosen in the current migration, seed or check. */
  private database = 0

  constructor(program: FoundProgram) {
    this.process = new RedisProcess(program)
    this.keyspace = new Keyspace(this.process, [])
  }

  reset({ results = [], appendfsync }: RedisDefinition, snapshot: RedisSnapshot = [], startMs = EPOCH_MS): void {
    this.startMs = startMs
    this.process.takeBackAll()
    this.keyspace = new Keyspace(this.process, results)
    this.keyspace.forgetSettings()
    this.keyspace.restore(snapshot)
    this.log = appendfsync === 'everysec' ? new EverySecond(this.keyspace) : undefined
    this.incarnation = undefined
    this.hadWorkers = false
    this.database = 0
  }

  execute(text: string): void {
    for (const command of commandsIn(text)) this.run(command)
    this.database = 0
  }

  snapshot(): RedisSnapshot {
    return this.keyspace.snapshot()
  }

  /** A seed row becomes a hash, and the name of its table is the key. */
  seed(steps: readonly SeedStep[]): void {
    for (const step of steps) {
      const fields = 'row' in step ? Object.entries(step.row).filter(([, value]) => value !== undefined) : []
      const commands = 'sql' in step ? commandsIn(step.sql) : [['hset', step.table, ...fields.flat()].map(wordOf)]
      for (const command of commands) this.run(command, step)
      this.database = 0
    }
  }

  serve(machine: StoreMachine): void {
    const { process, keyspace, log } = this
    this.hadWorkers ||= this.incarnation?.hasWorkers === true
    process.takeBackAll()
    keyspace.forgetSettings()
    log?.recover(machine)
    const hasWrites = machine.rowWrites.committed.some(
      ({ table, hasChanged }) => hasChanged && table.startsWith('key '),
    )
    if (log === undefined && !machine.isFirst && hasWrites) machine.assume({ code: 'synced-writes', subject: 'Redis' })
    this.incarnation = new RedisIncarnation(machine, process, keyspace, log)
  }

  effects(): readonly SideEffect[] {
    return this.keyspace.effects()
  }

  rows(): readonly SideEffect[] {
    return this.keyspace.rows()
  }

  unlistedRows(): readonly SideEffect[] {
    return this.keyspace.unlistedRows()
  }

  otherData(): readonly SideEffect[] {
    return this.keyspace.all()
  }

  /** Looks for unfinished queue jobs. If a worker has died, BullMQ reassigns its job only after the lock expires. */
  hasUnfinishedWork(): boolean {
    if (!this.hadWorkers && this.incarnation?.hasWorkers !== true) return false
    return idsIn(textsOf(this.process.evaluate(UNFINISHED_JOBS, String(MAX_AWAITED_DELAY_MS))).join()).size > 0
  }

  query(...command: readonly unknown[]): unknown {
    return plainOf(this.run(command.map(wordOf)))
  }

  stop(): void {
    this.process.stop()
  }

  private get now(): Millis {
    return this.incarnation?.now ?? this.startMs
  }

  /** Runs a command of a migration, a seed or a check. */
  private run(command: Command, seed?: SeedStep): Reply {
    const { process, keyspace, now, database } = this
    const refuse = (one: Command): void => {
      const [what] = process.commands.refusal(one) ?? []
      if (what !== undefined) throw new StatementRefused(`a trial cannot run ${what}`, seed)
    }
    refuse(command)
    if (OF_CONNECTION.test(command[0]!) || waitOf(command) !== undefined)
      throw new StatementRefused(`only a service can run ${command[0]!.toUpperCase()}`, seed)
    keyspace.expire(now)
    const context = { process, keyspace, scripts: new Map(), now, database, isResp3: false, draw: () => 1, ran: refuse }
    const { send = ['ping'], reply: own } = translateDataCommand(command, context)
    const reply = own(process.send(process.control, [['select', String(database)], send, ['select', '0']])[1]!)
    if (isError(reply)) throw new StatementRefused(textOf(reply), seed)
    if (/^select$/i.test(command[0]!)) this.database = Number(command[1])
    return reply
  }
}
