/**
 * Serves one connection of a service to Redis. It forwards commands to the real server, injects errors, and handles
 * transactions, blocking commands and subscriptions in virtual time.
 */
import { type Millis, msToUs } from '../../../base/time.ts'
import type { Timer } from '../../../simulator/api/env.ts'
import type { DependencyOperation } from '../../../simulator/api/injected-errors.ts'
import { idsIn } from '../../side-effects.ts'
import type { Wire } from '../stores/real-server.ts'
import type { StoreClient, StoreSession } from '../stores/store-machine.ts'
import { isNothingYet, waitOf, withLastIds } from './blocking.ts'
import type { RedisIncarnation } from './redis-incarnation.ts'
import { commandText, isChatter, replyText } from './redis-transcript.ts'
import * as resp from './resp.ts'
import { type Command, error, itemsOf, list, OK, type Reply, textOf } from './resp.ts'
import { type ClientState, SERVER_COMMANDS, type ServerContext } from './server-commands.ts'
import { translateDataCommand, isScript, type CommandTranslation } from './command-translation.ts'
import { inPatternOrder, isSubscribing, Subscriptions } from './subscriptions.ts'

const INJECTED = {
  conflict: 'BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.',
  unavailable: 'LOADING Redis is loading the dataset in memory',
  full: 'MISCONF Errors writing to the AOF file: No space left on device',
  'read-only': "READONLY You can't write against a read only replica.",
  'too-many-clients': 'ERR max number of clients reached',
}
const READ: readonly DependencyOperation[] = ['store-statement']
const WRITE: readonly DependencyOperation[] = ['store-write', 'store-statement', 'store-commit']
const CHANGES: Command = ['info', 'persistence']
/** A write that sets an expiry this short is reported as a lease, which a paused process can outlast. */
const MAX_LEASE_MS = 30_000
/** Redis counts no change if the member is there already, unlike for a `SET` of the same value. */
const ADDS_MEMBER = /^(?:sadd|zadd|pfadd)$/i
const MARK = 'kafka-trial: end of messages'

const changesIn = (info: Reply): string | undefined => /changes_since_last_save:(\d+)/.exec(textOf(info))?.[1]

export class RedisSession implements StoreSession {
  readonly state: ClientState
  private readonly redis: RedisIncarnation
  private readonly client: StoreClient
  private own: Wire | undefined = undefined
  private subscriptions = new Subscriptions()
  /** The harness queues a transaction itself, so that all its commands see the virtual time of EXEC. */
  private multi: { readonly queued: Command[]; isAborted: boolean } | undefined = undefined
  private wait: { readonly command: Command; readonly timer: Timer | undefined } | undefined = undefined

  constructor(redis: RedisIncarnation, client: StoreClient) {
    this.redis = redis
    this.client = client
    this.state = { id: client.id, peer: client.peer, name: '', database: 0, isResp3: false, isTracking: false }
    redis.sessions.add(this)
    if (client.injected(['store-connect'], 'a new connection') === undefined) return
    this.send(error(INJECTED['too-many-clients']))
    client.close()
  }

  get isListening(): boolean {
    return this.state.isTracking || !this.subscriptions.isEmpty
  }

  request(bytes: Buffer): void {
    const command = resp.parseCommand(bytes)
    const name = command[0]?.toLowerCase()
    if (name === undefined) return
    this.redis.expire()
    if (name === 'quit') return void (this.send(OK), this.client.close())
    if (name === 'reset') return this.reset()
    if (this.multi !== undefined) return this.queue(name, command)
    if (isSubscribing(name) || (!this.state.isResp3 && !this.subscriptions.isEmpty)) return this.subscribe(command)
    if (name === 'multi' && command.length === 1) {
      this.multi = { queued: [], isAborted: false }
      return this.send(OK)
    }
    this.begin([command], false)
  }

  closed(): void {
    this.stopWaiting()
    this.redis.sessions.delete(this)
    if (this.own !== undefined) this.redis.process.takeBack(this.own)
  }

  /** Passes on what others have published. */
  deliver(): void {
    if (this.isListening) this.exchangeMessages([])
  }

  /** Retries the blocked command if it mentions any of `written`, the words of the writes that have just run. */
  tryAgain(written: ReadonlySet<string>): void {
    const { command } = this.wait!
    if (command.some((word, at) => at > 0 && written.has(word))) this.attempt(command)
  }

  private get wire(): Wire {
    return (this.own ??= this.redis.process.lend())
  }

  private send(reply: Reply): void {
    this.client.send(resp.toBytes(resp.encode(reply)))
  }

  private reset(): void {
    if (this.own !== undefined) this.redis.process.takeBack(this.own)
    this.own = this.multi = undefined
    this.subscriptions = new Subscriptions()
    Object.assign(this.state, { name: '', database: 0, isResp3: false, isTracking: false })
    this.send(resp.status('RESET'))
  }

  private queue(name: string, command: Command): void {
    const { process, machine } = this.redis
    const multi = this.multi!
    if (name === 'multi' || name === 'watch') {
      // Ask the server, because versions differ in whether this error aborts the transaction.
      const [, refusal, end] = process.send(process.control, [['multi'], command, ['exec']])
      multi.isAborted ||= resp.isError(end!)
      return this.send(refusal!)
    }
    if (name === 'exec' || name === 'discard') {
      this.multi = undefined
      if (name === 'exec' && !multi.isAborted) return this.begin(multi.queued, true)
      return this.discard(name === 'exec' ? error('EXECABORT Transaction discarded because of previous errors.') : OK)
    }
    if (isSubscribing(name) || name === 'hello') machine.refuse(`${name.toUpperCase()} within MULTI`, 'send it before')
    if (process.commands.of(command) === undefined) this.allow(command)
    if (process.commands.hasItsArity(command)) {
      multi.queued.push(command)
      return this.send(resp.status('QUEUED'))
    }
    multi.isAborted = true
    const replies = process.send(process.control, [command])
    this.noteReplies([command], replies)
    this.send(replies[0]!)
  }

  private discard(reply: Reply): void {
    this.redis.process.send(this.wire, [['unwatch']], message => this.send(message))
    this.send(reply)
  }

  private subscribe(command: Command): void {
    this.exchangeMessages([this.subscriptions.explicit(command)])
    this.redis.settle(undefined)
  }

  /** The number of messages is not known, so a PING marks their end. */
  private exchangeMessages(commands: readonly Command[]): void {
    const messages: Reply[] = []
    this.wire.write(resp.toBytes([...commands, ['ping', MARK]].map(resp.encodeCommand).join('')))
    for (;;) {
      const message = resp.parseReply(this.wire.read())
      if (textOf(itemsOf(message)[1] ?? message) === MARK) break
      this.subscriptions.note(message)
      messages.push(message)
    }
    for (const message of inPatternOrder(messages)) this.send(message)
  }

  private begin(commands: readonly Command[], isMulti: boolean): void {
    const { client, redis } = this
    const mayWrite = this.mayWrite(commands)
    const injected = commands.every(isChatter)
      ? undefined
      : client.injected(mayWrite ? WRITE! : READ!, commands.map(commandText).join('; '), idsIn(commands.join()))
    if (injected === 'closed') return
    if (injected !== undefined)
      return isMulti
        ? this.discard(error(`EXECABORT Transaction discarded because of: ${INJECTED[injected]}`))
        : this.send(error(INJECTED[injected]))
    const wait = isMulti ? undefined : waitOf(commands[0]!)
    if (wait !== undefined) return this.beginWait(wait.command, wait.timeoutUs)
    const run = (): void => void this.run(commands, this.wire, isMulti, reply => reply)
    if (mayWrite) client.beginCommit(() => (redis.expire(), run()))
    else run()
  }

  private mayWrite(commands: readonly Command[]): boolean {
    const known = this.redis.process.commands
    return commands.some(command => known.writes(command) || /^eval(?:sha)?$/i.test(command[0]!))
  }

  private beginWait(given: Command, timeoutUs: number): void {
    const { redis, client, state } = this
    const nothing = this.attempt(given)
    if (nothing === undefined) return
    const select = ['select', String(state.database)]
    const command = withLastIds(
      given,
      key => redis.process.send(redis.spare(false), [select, ['xinfo', 'stream', key]])[1]!,
    )
    const timeOut = (): void => (this.stopWaiting(), this.send(nothing))
    const hasEnd = timeoutUs > 0 && timeoutUs < msToUs(MAX_TIMER_MS)
    this.wait = { command, timer: hasEnd ? redis.machine.timer(timeoutUs, timeOut) : undefined }
    redis.waiting.add(this)
    redis.hasWorkers = true
    client.hold()
  }

  /** Tries a blocking command. @returns the reply to send at its timeout, or undefined if it was served */
  private attempt(command: Command): Reply | undefined {
    const { isResp3 } = this.state
    let nothing: Reply | undefined
    this.run([command], this.redis.spare(isResp3), true, all => {
      const [reply = all] = itemsOf(all)
      if (!isNothingYet(command, reply)) return (this.stopWaiting(), reply)
      nothing = reply.value === null && !isResp3 ? { type: '*', value: null } : reply
      return undefined
    })
    return nothing
  }

  private stopWaiting(): void {
    if (this.wait === undefined) return
    this.wait.timer?.cancel()
    this.wait = undefined
    this.redis.waiting.delete(this)
    this.client.release()
  }

  /**
   * Runs commands in one round trip. `response` maps the reply to what the client gets, or to undefined for nothing.
   */
  private run(commands: readonly Command[], wire: Wire, isMulti: boolean, response: (all: Reply) => Reply | undefined) {
    const { redis, client } = this
    const calls: Command[] = []
    let isLease = false
    const steps = this.stepsOf(commands, calls, time => (isLease ||= time - redis.now <= MAX_LEASE_MS))
    const sent = steps.flatMap(({ send }) => (send === undefined ? [] : [send]))
    const mayWrite = this.mayWrite(commands)
    if (mayWrite) redis.log?.mayWrite(redis.machine)
    const body = isMulti ? [['multi'], ...sent, ['exec']] : sent
    const select = wire === this.own ? [] : [['select', String(this.state.database)]]
    const all = [...select, ...(mayWrite ? [CHANGES, ...body, CHANGES] : body)]
    const replies = all.length === 0 ? [] : redis.process.send(wire, all, message => this.send(message))
    const hasChanged = mayWrite && changesIn(replies[select.length]!) !== changesIn(replies.pop()!)
    const last = replies.at(-1)!
    const fromServer = isMulti ? [...itemsOf(last)] : [last]
    const own = (): Reply[] => steps.map(step => step.reply(step.send === undefined ? OK : fromServer.shift()!))
    const whole = !isMulti ? own()[0]! : Array.isArray(last.value) ? list(own()) : last
    const reply = response(whole)
    const refused = this.noteReplies(commands, isMulti ? itemsOf(whole) : [whole])
    const writes = hasChanged ? calls.filter(call => redis.process.commands.writes(call)) : []
    if (hasChanged) {
      redis.log?.wrote(redis.machine)
      client.committed()
      if (isLease) redis.machine.env.observe({ kind: 'database-commit', phase: 'leased', client: client.peer })
      const done = writes
        .filter(call => !refused.includes(call))
        .map(call => ({ ...redis.keyspace.wrote(call), ...client.position() }))
      redis.machine.rowWrites.commit(done, redis.machine.env.now())
      client.changed(done.flatMap(({ ids, isUndeclared }) => (isUndeclared ? [] : [...ids])))
    } else if (mayWrite) {
      const equal = calls.filter(
        call => ADDS_MEMBER.test(call[0]!) && !/^[nx]x$/i.test(call[2] ?? '') && !refused.includes(call),
      )
      const done = equal.map(call => ({
        ...redis.keyspace.writeOf(call),
        hasChanged: false,
        isEqual: true,
        ...client.position(),
      }))
      redis.machine.rowWrites.commit(done, redis.machine.env.now())
    }
    if (reply === undefined) return
    client.ran(() => ({ sql: commands.map(commandText).join('; '), result: replyText(reply) }))
    this.send(reply)
    const hasPublished = calls.some(([name]) => /^s?publish$/i.test(name!))
    redis.settle(hasChanged || hasPublished ? new Set(writes.flat()) : undefined)
  }

  /** Tells the trial that the commands have run. @returns those that Redis has refused */
  private noteReplies(commands: readonly Command[], replies: readonly Reply[]): readonly Command[] {
    const { machine, keyspace, process } = this.redis
    const { rowWrites } = machine
    const time = machine.env.now()
    if (commands.every(isChatter)) return []
    rowWrites.lastStatementAt = time
    return commands.filter((command, at) => {
      const reply = replies[at]
      if (reply === undefined || !resp.isError(reply)) return false
      const [code = '', ...words] = textOf(reply).split(' ')
      // NOSCRIPT is no failure: the client library responds by sending the script's source.
      if (code === 'NOSCRIPT') return false
      const table = process.commands.writes(command) ? keyspace.writeOf(command).table : ''
      const refusal = { code, message: words.join(' '), isConflict: code === 'BUSYGROUP' }
      rowWrites.fail(this.mayWrite([command]) ? [table] : [], idsIn(command.join()), refusal, time)
      return true
    })
  }

  /** Translates commands for the server. `calls` collects the commands that then run, including those in scripts. */
  private stepsOf(
    commands: readonly Command[],
    calls: Command[],
    expires: (time: Millis) => void,
  ): readonly CommandTranslation[] {
    const { redis, state } = this
    const { process, keyspace, scripts, now } = redis
    let { database } = state
    return commands.map(given => {
      const command = waitOf(given)?.command ?? given
      const context: ServerContext = {
        process,
        keyspace,
        scripts,
        now,
        database,
        expires,
        client: state,
        isResp3: state.isResp3,
        appendfsync: redis.log === undefined ? 'always' : 'everysec',
        clients: () => [...redis.sessions].map(session => session.state),
        draw: () => redis.draw(),
        ran: call => void (isScript(command[0]!.toLowerCase()) && this.allow(call), calls.push(call)),
      }
      const name = process.commands.hasItsArity(command) ? process.commands.of(command)!.name : ''
      if (name === 'select' && /^(?:\d|1[0-5])$/.test(command[1]!)) database = Number(command[1])
      const step = Object.hasOwn(SERVER_COMMANDS, name) ? SERVER_COMMANDS[name]!(command, context) : undefined
      return step ?? (this.allow(command), translateDataCommand(command, context))
    })
  }

  private allow(command: Command): void {
    const refusal = this.redis.process.commands.refusal(command)
    if (refusal !== undefined) this.redis.machine.refuse(...refusal)
  }
}

/** Longer than any trial. */
export const MAX_TIMER_MS = 86_400_000
