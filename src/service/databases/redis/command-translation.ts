/**
 * Translates a service's Redis command into the command for the real server, and the server's reply into a
 * deterministic reply. Commands that depend on time or hash order are run through the Lua prelude in lua.ts.
 */
import type { Millis } from '../../../base/time.ts'
import type { Keyspace } from './keyspace.ts'
import { HANDLED, ONE_COMMAND, wrapped } from './lua.ts'
import { type RedisProcess, shaOf } from './redis-process.ts'
import { type Command, error, isError, itemsOf, list, pairsOf, type Reply, textOf, textsOf } from './resp.ts'

/** The translation of one command and of its reply. Without `send`, the harness replies without the server. */
export interface CommandTranslation {
  readonly send?: Command
  reply(fromServer: Reply): Reply
}

export interface TranslationContext {
  readonly process: RedisProcess
  readonly keyspace: Keyspace
  /** The scripts that clients have loaded, by their SHA. */
  readonly scripts: Map<string, string>
  readonly now: Millis
  readonly database: number
  readonly isResp3: boolean
  /** Seeds `math.random`. */
  draw(): number
  /** Is called for each command that has run, including those within a script. */
  ran(command: Command): void
  /** Is called with the earliest expiry that a command has set. */
  expires?(time: Millis): void
}

export const answer = (reply: Reply): CommandTranslation => ({ reply: () => reply })

const NO_SCRIPT = error('NOSCRIPT No matching script. Please use EVAL.')
export const isScript = (name: string): boolean => /^eval(?:sha)?(?:_ro)?$/.test(name)

/** Translates a command that reads or writes data. */
export function translateDataCommand(command: Command, context: TranslationContext): CommandTranslation {
  const name = command[0]!.toLowerCase()
  if (isScript(name)) return scriptStep(name, command, context)
  const isPlain = !HANDLED.has(name) || (name === 'set' && !command.slice(3).some(word => /^[ep]x/i.test(word)))
  if (isPlain || !context.process.commands.hasItsArity(command))
    return { send: command, reply: reply => (context.ran(command), reply) }
  const step = wrappedStep('evalsha', compiled(context.process, ONE_COMMAND), ['0', ...command], context)
  return { ...step, reply: reply => (context.isResp3 ? inResp3(command, step.reply(reply)) : step.reply(reply)) }
}

const wrappings = new Map<string, string>()

/** @returns the SHA of the script with its prelude, or the compile error */
export function compiled(process: RedisProcess, script: string): Reply {
  if (!wrappings.has(script)) wrappings.set(script, wrapped(script, shaOf(script)))
  return process.load(wrappings.get(script)!)
}

function scriptStep(name: string, command: Command, context: TranslationContext): CommandTranslation {
  const [, given = '', count = '', ...rest] = command
  const script = name.startsWith('evalsha') ? context.scripts.get(given.toLowerCase()) : given
  // Let the server reject a bad key count. Otherwise the prelude's extra argument could be mistaken for a key.
  if (!/^\d+$/.test(count) || Number(count) > rest.length)
    return { send: ['eval', 'return', ...command.slice(2)], reply: reply => reply }
  if (script === undefined) return answer(NO_SCRIPT)
  const sha = compiled(context.process, script)
  if (script === given && !isError(sha)) context.scripts.set(shaOf(script), script)
  return wrappedStep(name.endsWith('_ro') ? 'evalsha_ro' : 'evalsha', sha, [count, ...rest], context)
}

function wrappedStep(name: string, sha: Reply, args: Command, context: TranslationContext): CommandTranslation {
  if (isError(sha)) return answer(sha)
  const { now, database, keyspace, isResp3 } = context
  return {
    send: [name, textOf(sha), ...args, `${now} ${database} ${context.draw() >>> 1}`],
    reply(reply) {
      if (isError(reply)) return reply
      const [soonest, calls, result = { type: isResp3 ? '_' : '$', value: null }] = itemsOf(reply)
      const time = Number(textOf(soonest)) || Infinity
      keyspace.soonest = Math.min(keyspace.soonest, time)
      context.expires?.(time)
      for (const call of itemsOf(calls)) context.ran(textsOf(call))
      return result
    },
  }
}

/** Converts a reply of the Lua handlers, which work with RESP2 types, to the types of RESP3. */
function inResp3(command: Command, reply: Reply): Reply {
  if (!Array.isArray(reply.value)) return reply
  const name = command[0]!.toLowerCase()
  const items = itemsOf(reply)
  const map = (one: Reply): Reply => list(itemsOf(one), '%')
  if (/^(?:smembers|sinter|sunion|sdiff|spop)$/.test(name)) return list(items, '~')
  if (name === 'xreadgroup') return list(items.flatMap(itemsOf), '%')
  if (name === 'xinfo' && !/^help$/i.test(command[1]!))
    return /^stream$/i.test(command[1]!) ? map(reply) : list(items.map(map))
  if (!/^[hz]rand/.test(name) || command.length < 4) return reply
  return list(pairsOf(items).map(([one, value]) => list([one, name[0] === 'z' ? { ...value, type: ',' } : value])))
}
