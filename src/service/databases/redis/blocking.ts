/**
 * Emulates Redis's blocking commands, such as BLPOP, in virtual time. Within MULTI the server answers them at once, so
 * the harness tries a command that way, and tries again whenever one of its keys is written.
 */
import type { Micros } from '../../../base/time.ts'
import { type Command, itemsOf, type Reply, textOf, textsOf } from './resp.ts'

/** Returns the index of a command's timeout argument, and the timeout's unit in microseconds. */
function timeoutAt(name: string, command: Command): readonly [number, Micros] | undefined {
  if (/^b(?:[lr]pop|rpoplpush|lmove|zpopmin|zpopmax)$/.test(name)) return [command.length - 1, 1e6]
  if (/^b[lz]mpop$/.test(name)) return [1, 1e6]
  if (name === 'wait' || name === 'waitaof') return [command.length - 1, 1e3]
  if (name !== 'xread' && name !== 'xreadgroup') return undefined
  for (let at = 1; at < command.length && !/^streams$/i.test(command[at]!); at++) {
    if (/^block$/i.test(command[at]!)) return [at + 1, 1e3]
    if (/^group$/i.test(command[at]!)) at += 2
  }
  return undefined
}

export interface Wait {
  /** The command to try, without a BLOCK option. */
  readonly command: Command
  /** Zero means no timeout. */
  readonly timeoutUs: Micros
}

/** Returns undefined for a command that does not block. */
export function waitOf(command: Command): Wait | undefined {
  const name = command[0]!.toLowerCase()
  const [at, unit] = timeoutAt(name, command) ?? []
  if (at === undefined) return undefined
  const timeoutUs = Math.ceil(Number(command[at]) * unit!)
  // Remove BLOCK, because the command may run in a Lua script, where Redis rejects that option.
  return { command: name.startsWith('xread') && timeoutUs >= 0 ? command.toSpliced(at - 1, 2) : command, timeoutUs }
}

/** Whether the server would have blocked instead of giving this reply. WAIT blocks, as there are no replicas. */
export const isNothingYet = ([name, replicas]: Command, reply: Reply): boolean =>
  reply.value === null || (/^wait$/i.test(name!) && reply.type === ':' && Number(replicas) > 0)

/** Replaces each `$` of XREAD with the stream's current last id, so that retries see the entries added since. */
export function withLastIds(command: Command, infoOf: (key: string) => Reply): Command {
  if (!/^xread$/i.test(command[0]!)) return command
  const streams = (command.length - 1 - command.findIndex(word => /^streams$/i.test(word))) / 2
  return command.map((word, at) => {
    if (word !== '$' || at < command.length - streams) return word
    const info = infoOf(command[at - streams]!)
    const field = textsOf(info).indexOf('last-generated-id')
    return field < 0 ? '0-0' : textOf(itemsOf(info)[field + 1])
  })
}
