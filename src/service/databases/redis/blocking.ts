/**
 * Commands that wait. Within MULTI the server responds to them at once, so the host tries one in that way, and again
 * whenever one of its keys was written. Its timeout is virtual.
 */
import type { Micros } from '../../../base/time.ts'
import { type Command, itemsOf, type Reply, textOf, textsOf } from './resp.ts'

/** Where a command has its timeout, and the unit. */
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
  /** What is tried. */
  readonly command: Command
  /** 0: for ever. */
  readonly timeoutUs: Micros
}

/** Undefined: it does not wait. */
export function waitOf(command: Command): Wait | undefined {
  const name = command[0]!.toLowerCase()
  const [at, unit] = timeoutAt(name, command) ?? []
  if (at === undefined) return undefined
  const timeoutUs = Math.ceil(Number(command[at]) * unit!)
  // Scripts may not even name BLOCK.
  return { command: name.startsWith('xread') && timeoutUs >= 0 ? command.toSpliced(at - 1, 2) : command, timeoutUs }
}

/** The server would wait instead of this reply. It has no replica for which WAIT could count. */
export const isNothingYet = ([name, replicas]: Command, reply: Reply): boolean =>
  reply.value === null || (/^wait$/i.test(name!) && reply.type === ':' && Number(replicas) > 0)

/** `$` of XREAD stands for the last id at the time of the call. */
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
