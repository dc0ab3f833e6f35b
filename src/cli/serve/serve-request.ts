/** What the flags of `trial serve` ask for, checked. */
import { randomBytes } from 'node:crypto'
import { TrialError } from '../../base/trial-error.ts'
import type { MetadataMode, ServerConfig } from '../../config/cluster.ts'
import { checkSettingIn, withSetting } from '../../config/settings/server-settings.ts'
import type { FaultFamily } from '../../nemesis/fault.ts'
import { FAULT_RATES, type FaultRate } from '../../plan/generate-options.ts'
import { DRAWN_FAMILIES, type DrawnFaults, USUAL_FAMILIES } from '../../backend/served/drawn-faults.ts'
import type { ClusterRequest } from '../../backend/served/served-plan.ts'
import type { CommonFlags } from '../command-context.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import { oneOf, wholeNumber } from '../suggest.ts'
import type { Switches } from '../../config/switches.ts'

export interface ServeFlags extends CommonFlags, Switches {
  readonly port: string
  readonly metadata?: string
  readonly brokers: string
  readonly topic: readonly string[]
  readonly set: readonly string[]
  readonly user: readonly string[]
  readonly controlPort?: string
  readonly faults: string
  readonly faultRate: string
  readonly seed?: string
  readonly beyondBudget?: boolean
  readonly strict?: boolean
  readonly out: string
}

export interface ServeRequest {
  /** Empty: the cluster runs until Ctrl-C. */
  readonly words: readonly string[]
  readonly cluster: ClusterRequest
  /** Port of the first broker; 0: any. */
  readonly port: number
  /** 0: any; undefined: the port after those of the brokers. */
  readonly controlPort: number | undefined
  readonly faults: DrawnFaults | undefined
  /** Names and passwords that SASL accepts; undefined: any. */
  readonly users: ReadonlyMap<string, string> | undefined
  readonly isStrict: boolean
  readonly switches: Switches
  readonly out: string
}

const LAST_PORT = 65_535

/** @throws TrialError('usage') */
export function serveRequestOf(words: readonly string[], flags: ServeFlags, metadata?: MetadataMode): ServeRequest {
  const brokers = wholeNumber('--brokers', flags.brokers, 1, 9)
  const seed = flags.seed ?? randomBytes(6).toString('hex')
  const families = familiesOf(flags.faults)
  const port = wholeNumber('--port', flags.port, 0, LAST_PORT - brokers)
  return {
    words,
    cluster: {
      brokers,
      metadata,
      topics: flags.topic.flatMap(text => text.split(',')).map(topicOf),
      server: flags.set.reduce((server, text) => withServerSetting(server, text, metadata), {}),
      seed,
      beyondBudget: flags.beyondBudget === true,
    },
    port,
    controlPort: flags.controlPort === undefined ? undefined : controlPortOf(flags.controlPort, port, brokers),
    faults:
      families.length === 0
        ? undefined
        : { families, rate: oneOf<FaultRate>('fault rate', flags.faultRate, FAULT_RATES), seed },
    users: flags.user.length === 0 ? undefined : new Map(flags.user.map(userOf)),
    isStrict: flags.strict === true,
    switches: readSwitches(flags),
    out: flags.out,
  }
}

function controlPortOf(text: string, port: number, brokers: number): number {
  const controlPort = wholeNumber('--control-port', text, 0, LAST_PORT)
  if (port === 0 || controlPort < port || controlPort >= port + brokers) return controlPort
  throw new TrialError(
    'usage',
    `--control-port ${controlPort} is the port of a broker`,
    `the brokers have the ports ${port} to ${port + brokers - 1}; give another one`,
  )
}

function familiesOf(text: string): readonly FaultFamily[] {
  if (text === 'none') return []
  if (text === 'all') return USUAL_FAMILIES
  const names = text.split(',').map(name => name.trim())
  return names.filter(name => name !== '').map(name => oneOf('family of faults', name, DRAWN_FAMILIES))
}

function topicOf(text: string): ClusterRequest['topics'][number] {
  const [, name, partitions] = /^([^:]+)(?::([1-9]\d{0,4}))?$/.exec(text) ?? []
  if (name === undefined)
    throw new TrialError(
      'usage',
      `--topic takes NAME or NAME:PARTITIONS, not '${text}'`,
      'for example --topic orders:6',
    )
  return { name, partitions: partitions === undefined ? undefined : Number(partitions) }
}

function userOf(text: string): [name: string, password: string] {
  const at = text.indexOf(':')
  if (at < 1) throw new TrialError('usage', '--user takes NAME:PASSWORD', 'for example --user alice:secret')
  return [text.slice(0, at), text.slice(at + 1)]
}

function withServerSetting(server: Partial<ServerConfig>, text: string, mode?: MetadataMode): Partial<ServerConfig> {
  const at = text.indexOf('=')
  if (at < 1)
    throw new TrialError('usage', `--set takes NAME=VALUE, not '${text}'`, 'for example --set num.partitions=6')
  const name = text.slice(0, at).trim()
  checkSettingIn(mode ?? 'kraft', name)
  return withSetting(server, name, text.slice(at + 1))
}
