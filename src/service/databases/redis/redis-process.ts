/** Starts the real redis-server that all trials of a thread share, pools its connections, and caches loaded scripts. */
import { createHash } from 'node:crypto'
import { TrialError } from '../../../base/trial-error.ts'
import type { FoundProgram } from '../stores/find-program.ts'
import { RealServer, type Wire } from '../stores/real-server.ts'
import { Commands } from './commands.ts'
import { DATABASES } from './lua.ts'
import { type Command, encodeCommand, endOfReply, isError, parseReply, type Reply, textOf, toBytes } from './resp.ts'

const SOCKET = 'redis.sock'
const LISTPACK = '1000000000'
const SETTINGS = {
  port: '0',
  unixsocket: SOCKET,
  save: '',
  databases: String(DATABASES + 1),
  hz: '1',
  'hash-max-listpack-entries': LISTPACK,
  'hash-max-listpack-value': LISTPACK,
  'zset-max-listpack-entries': LISTPACK,
  'zset-max-listpack-value': LISTPACK,
  // Otherwise a script that is slow in real time would make others get BUSY.
  'busy-reply-threshold': LISTPACK,
}
/** Redis 7 added PEXPIRETIME and stream ids of the form `TIME-*`, which the harness needs. */
const LEAST_VERSION = 7

export const shaOf = (script: string): string => createHash('sha1').update(script, 'latin1').digest('hex')

export class RedisProcess {
  readonly version: string
  readonly commands: Commands
  /** The connection for the harness's commands. It speaks RESP2, and stays in database 0. */
  readonly control: Wire
  private readonly server: RealServer
  private readonly idle: Wire[] = []
  private readonly lent = new Set<Wire>()
  /** The reply to SCRIPT LOAD, by the script. */
  private readonly loaded = new Map<string, Reply>()

  constructor({ path, version }: FoundProgram) {
    if (Number(/\d+/.exec(version)) < LEAST_VERSION)
      throw new TrialError('config', `a trial needs Redis 7 or Valkey, and ${path} is ${version}`, 'see `server`')
    this.version = version
    this.server = new RealServer(version)
    // MIGRATE is disabled, because a script could reach other hosts with it before the harness sees the call.
    const settings = Object.entries(SETTINGS).flatMap(([name, value]) => [`--${name}`, value])
    this.server.start(path, [...settings, '--rename-command', 'MIGRATE', ''])
    this.control = this.server.connect(SOCKET, endOfReply)
    this.commands = new Commands(this.call(['command']))
  }

  /** Takes a clean connection from the pool. */
  lend(): Wire {
    const wire = this.idle.pop() ?? this.server.connect(SOCKET, endOfReply)
    this.lent.add(wire)
    return wire
  }

  /** Returns a connection to the pool. RESET ends its subscriptions synchronously, which a close would not. */
  takeBack(wire: Wire): void {
    if (!this.lent.delete(wire)) return
    wire.write(toBytes(encodeCommand(['reset']) + encodeCommand(['client', 'setname', ''])))
    while (wire.read().toString('latin1') !== '+RESET\r\n');
    wire.read()
    this.idle.push(wire)
  }

  takeBackAll(): void {
    for (const wire of this.lent) this.takeBack(wire)
  }

  /** Pipelines the commands. `pushed` receives any RESP3 push messages. */
  send(wire: Wire, commands: readonly Command[], pushed?: (message: Reply) => void): Reply[] {
    wire.write(toBytes(commands.map(encodeCommand).join('')))
    const replies: Reply[] = []
    const messages: Reply[] = []
    while (replies.length < commands.length) {
      const reply = parseReply(wire.read())
      ;(reply.type === '>' ? messages : replies).push(reply)
    }
    // Pass on push messages only after all replies are read, because doing so may close the connection.
    for (const message of messages) pushed?.(message)
    return replies
  }

  /** Runs commands of the harness, which must succeed. @returns the last reply */
  call(...commands: readonly Command[]): Reply {
    const replies = this.send(this.control, commands)
    const failed = replies.find(isError)
    return failed === undefined ? replies.at(-1)! : this.server.fail(`has refused a command: ${textOf(failed)}`)
  }

  /** @returns the script's SHA, or its compile error */
  load(script: string): Reply {
    if (!this.loaded.has(script)) this.loaded.set(script, this.send(this.control, [['script', 'load', script]])[0]!)
    return this.loaded.get(script)!
  }

  /** Runs a script of the harness. */
  evaluate(script: string, ...args: readonly string[]): Reply {
    return this.call(['evalsha', textOf(this.load(script)), '0', ...args])
  }

  stop(): void {
    this.server.remove()
  }
}
