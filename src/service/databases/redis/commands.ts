/**
 * Reads Redis's table of commands, to tell which commands write, and which a trial must refuse because they are not
 * deterministic.
 */
import { HANDLED } from './lua.ts'
import { type Command, itemsOf, type Reply, textOf, textsOf } from './resp.ts'

export interface CommandFacts {
  /** The name includes the subcommand, as in `client|list`. */
  readonly name: string
  /** The number of words. A negative arity gives the minimum. */
  readonly arity: number
  /** The flags and tips that COMMAND reports. */
  readonly flags: ReadonlySet<string>
}

/** Redis flags these as nondeterministic, but listpack encoding and the handlers in lua.ts make them repeatable. */
const REPEATABLE = /^(?:hgetall|hkeys|hvals|hscan|zscan|xtrim|xinfo\|(?:groups|stream|consumers)|function\|list)$/
const HASH_FIELD_EXPIRY = /^h(?:p?expire(?:at|time)?|p?ttl|getex|setex)$/
/** These would reach other servers, or create expiry times, scripts or other state that the harness cannot see. */
const UNREPEATABLE =
  /^(?:migrate|restore.*|msetex|fcall.*|function\|(?:load|restore)|script\|(?:debug|kill)|client\|(?:reply|getredir|trackinginfo)|acl\|.*|memory\|.*)$/

export class Commands {
  private readonly facts = new Map<string, CommandFacts>()

  /** `reply` is the server's reply to COMMAND. */
  constructor(reply: Reply) {
    const add = (one: Reply): void => {
      const [name, arity, flags, , , , , tips, , subcommands] = itemsOf(one)
      const facts = { name: textOf(name).toLowerCase(), arity: Number(textOf(arity)) }
      this.facts.set(facts.name, { ...facts, flags: new Set([...textsOf(flags), ...textsOf(tips)]) })
      itemsOf(subcommands).forEach(add)
    }
    itemsOf(reply).forEach(add)
  }

  of([name = '', second = '']: Command): CommandFacts | undefined {
    const own = name.toLowerCase()
    return (second.length < 30 ? this.facts.get(`${own}|${second.toLowerCase()}`) : undefined) ?? this.facts.get(own)
  }

  /** Whether the command may change data. */
  writes(command: Command): boolean {
    return this.of(command)?.flags.has('write') === true
  }

  hasItsArity(command: Command): boolean {
    const arity = this.of(command)?.arity ?? Number.NaN
    return arity === command.length || (arity < 0 && command.length >= -arity)
  }

  /** @returns the command's name and a hint for the user, if a trial must not run the command */
  refusal(command: Command): readonly [what: string, hint: string] | undefined {
    const facts = this.of(command)
    const name = facts?.name ?? command[0]?.toLowerCase() ?? ''
    const shown = name.replace('|', ' ').toUpperCase().slice(0, 40)
    const has = (word: string): boolean => command.slice(3).some(one => one.toLowerCase() === word)
    if (HASH_FIELD_EXPIRY.test(name)) return [shown, 'let whole keys expire instead of the fields of a hash']
    if (name === 'setresp') return command[1] === '2' ? undefined : ['redis.setresp(3)', 'use the replies of RESP2']
    if (UNREPEATABLE.test(name)) return [shown, name.startsWith('f') ? 'use a script with EVAL' : LEAVE_OUT]
    if (facts === undefined)
      return [`the unknown command ${shown}`, 'this server does not have it; modules such as RedisJSON are not loaded']
    const option = { 'xinfo|stream': 'full', xreadgroup: 'claim', 'client|tracking': 'redirect' }[name]
    if (option !== undefined && has(option)) return [`${shown} with ${option.toUpperCase()}`, LEAVE_OUT]
    if (HANDLED.has(name) || REPEATABLE.test(name)) return undefined
    return [...facts.flags].some(flag => flag === 'admin' || flag.startsWith('nondeterministic'))
      ? [shown, LEAVE_OUT]
      : undefined
  }
}

const LEAVE_OUT = 'leave it out in trials, for example with a variable in `env`'
