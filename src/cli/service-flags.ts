/** Defines a service on the command line: `--feed orders --writes shipments -- java -jar app.jar`. */
import type { Command } from 'commander'
import type { Workload } from '../../workloads/contract.ts'
import { TrialError } from '../base/trial-error.ts'
import type { ServiceOptions } from '../service/definition/definition.ts'
import { ISOLATION_FLAGS, withIsolationFlags } from './isolation-flags.ts'
import { wholeNumber } from './suggest.ts'
import type { Switches } from '../config/switches.ts'

export interface ServiceFlags extends Switches {
  readonly feed?: string[]
  readonly writes?: string[]
  readonly value?: string
  readonly header?: string[]
  readonly env?: string[]
  readonly instances?: string
  readonly postgres?: string | true
  readonly allow?: string[]
}

export interface TypedService {
  readonly workload: Workload
  /** The flags and the command, for a line that repeats the run. */
  readonly words: readonly string[]
}

const NAMES = ['feed', 'writes', 'value', 'header', 'env', 'instances', 'postgres', 'allow'] as const
const flagOf = (name: string): string => `--${name}`
export const SERVICE_FLAGS = [...ISOLATION_FLAGS, ...NAMES.map(flagOf)]

export const withServiceFlags = (command: Command): Command =>
  withIsolationFlags(command)
    .option('--feed <TOPIC...>', 'topics that the command after -- reads; default: learned')
    .option('--writes <TOPIC...>', 'the topics of its results; it must write each, and no other')
    .option('--value <TEXT>', 'the value of its records, with {id}; default: {"id":{id},"key":"{key}"}')
    .option('--header <NAME=TEXT...>', 'headers of its records')
    .option('--env <NAME=TEXT...>', 'its environment variables, with {kafka}, {postgres} or {http}')
    .option('--instances <N>', 'how many of its processes run; default: 2')
    .option('--postgres [MIGRATIONS]', 'give it a PostgreSQL, with the tables of this file or folder')
    .option('--allow <ANOMALY...>', 'anomalies of it that are no failure, such as handled-twice')

/** What follows `--` on the command line. */
export function wordsBehindDashes(): readonly string[] {
  const at = process.argv.indexOf('--', 2)
  return at < 0 ? [] : process.argv.slice(at + 1)
}

export const hasServiceFlags = (flags: ServiceFlags): boolean => NAMES.some(name => flags[name] !== undefined)

/** @returns undefined without a command. @throws TrialError('usage' | 'config') */
export async function typedService(flags: ServiceFlags, command: readonly string[]): Promise<TypedService | undefined> {
  if (command.length === 0) {
    const given = NAMES.find(name => flags[name] !== undefined)
    if (given === undefined) return undefined
    throw new TrialError(
      'usage',
      `${flagOf(given)} describes a command, and there is none`,
      'add it last: -- python main.py',
    )
  }
  const { serviceIn } = await import('../service/hosting/workload/define-service.ts')
  const words = NAMES.flatMap(name => {
    const value = flags[name]
    return value === undefined ? [] : value === true ? [flagOf(name)] : [flagOf(name), value].flat()
  })
  const workload = serviceIn(process.cwd(), optionsOf(flags, command), undefined, { isWithoutConfig: true })
  return { workload, words: [...words, '--', ...command] }
}

function optionsOf(flags: ServiceFlags, command: readonly string[]): ServiceOptions {
  const { value, header, env, instances, postgres, allow } = flags
  const feeds = listed(flags.feed)
  const record = value !== undefined ? '--value' : header !== undefined ? '--header' : undefined
  if (record !== undefined && feeds.length === 0)
    throw new TrialError('usage', `${record} describes the records of a topic, and there is none`, 'add --feed orders')
  if (value !== undefined && !value.includes('{id}'))
    throw new TrialError('usage', '--value has no {id}, by which a record is followed', `--value '{"orderId": {id}}'`)
  const fill = (text: string, id: number, key: string | null): string =>
    text.replaceAll('{id}', String(id)).replaceAll('{key}', key ?? '')
  const headers = Object.entries(pairsOf('--header', header))
  return {
    name: 'service',
    command,
    feeds: feeds.map(name => ({
      name,
      ...(value !== undefined && { value: (id: number, key: string | null) => fill(value, id, key) }),
      headers: (id: number, key: string | null) =>
        Object.fromEntries(headers.map(([one, text]) => [one, fill(text, id, key)])),
    })),
    writes: listed(flags.writes).map(name => ({ name })),
    env: pairsOf('--env', env),
    allowed: listed(allow),
    ...(instances !== undefined && { instances: wholeNumber('--instances', instances, 1, 100) }),
    ...(postgres !== undefined && { postgres: postgres === true || { migrations: postgres } }),
  }
}

const listed = (values: readonly string[] = []): string[] =>
  values.flatMap(one => one.split(',')).filter(one => one !== '')

export function pairsOf(flag: string, pairs: readonly string[] = []): Record<string, string> {
  return Object.fromEntries(
    pairs.map(pair => {
      const at = pair.indexOf('=')
      if (at < 1) throw new TrialError('usage', `${flag} takes NAME=TEXT`, `for example ${flag} MODE=test`)
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )
}
