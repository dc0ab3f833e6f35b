/** The options of `trial guarantees FILE...`, and what they ask for. */
import { Option } from 'commander'
import { TrialError } from '../../base/trial-error.ts'
import type { Requirement } from '../../campaign/subjects/cluster-config/requirements.ts'
import { type ClusterFacts, FAILURE_GROUPS } from '../../config/described-cluster.ts'
import type { CommonFlags } from '../command-context.ts'
import { metadataSetting } from '../metadata-option.ts'
import type { CliOutput } from '../output.ts'
import { oneOf, wholeNumber } from '../suggest.ts'

export interface ClusterFlags extends CommonFlags {
  readonly seed: string
  readonly out: string
  readonly metadata?: string
  readonly brokers?: string
  readonly controllers?: string
  readonly zones?: string
  readonly rack?: readonly string[]
  readonly disks?: ClusterFacts['disks']
  readonly release?: string
  readonly set?: readonly string[]
  readonly require?: readonly string[]
  readonly advice: boolean
}

/** What the command gives to either of its forms. */
export interface GuaranteesContext<Flags = ClusterFlags> {
  readonly flags: Flags
  readonly jobs: number
  readonly signal: AbortSignal
  readonly output: CliOutput
  /** A reporter prints data in place of the table. */
  readonly hasData: boolean
}

const MAX_BROKERS = 1_000
const MAX_VOTERS = 15

/** Each takes one word, so that a file may follow it. */
const repeatable = (flags: string, description: string): Option =>
  new Option(flags, description).argParser((value, earlier: string[] = []) => [...earlier, value])

export function clusterOptions(): Option[] {
  return [
    repeatable(
      '--require <LIST>',
      `exit with 1 unless it survives these: ${FAILURE_GROUPS.join(', ')}; NAME:loss allows a stop`,
    ),
    new Option('--brokers <N>', 'the number of brokers, if the files do not say'),
    new Option('--controllers <N>', 'the number of controllers or ZooKeeper servers, likewise'),
    new Option('--zones <N>', 'the servers are spread evenly over so many racks'),
    repeatable('--rack <SERVER=RACK>', 'the rack of a server, by its name or node id'),
    new Option('--disks <KIND>', 'ephemeral disks are empty after a restart').choices(['persistent', 'ephemeral']),
    new Option('--release <VERSION>', 'the release of Kafka, such as 3.9'),
    repeatable('--set <NAME=VALUE>', 'a setting of the brokers or producers, which wins over the files'),
    new Option('--no-advice', 'try no changes'),
  ]
}

function pairsOf(flag: string, example: string, words: readonly string[]): Record<string, string> {
  const pairs = words.map(word => {
    const at = word.indexOf('=')
    // The word is not shown, because it may be a password.
    if (at <= 0)
      throw new TrialError('usage', `${flag} takes a name, '=' and a value`, `for example ${flag} ${example}`)
    return [word.slice(0, at).trim(), word.slice(at + 1).trim()]
  })
  return Object.fromEntries(pairs)
}

/** @throws TrialError('usage') */
export function factsOf({ brokers, controllers, zones, rack, release, set, ...flags }: ClusterFlags): ClusterFacts {
  const metadata = metadataSetting(flags.metadata)
  return {
    ...(brokers !== undefined && { brokers: wholeNumber('--brokers', brokers, 1, MAX_BROKERS) }),
    ...(controllers !== undefined && { controllers: wholeNumber('--controllers', controllers, 1, MAX_VOTERS) }),
    ...(zones !== undefined && { zones: wholeNumber('--zones', zones, 1, MAX_BROKERS) }),
    ...(rack && {
      racks: pairsOf(
        '--rack',
        'controller-1=north',
        rack.flatMap(list => list.split(',')),
      ),
    }),
    ...(flags.disks && { disks: flags.disks }),
    ...(release !== undefined && { release }),
    ...(metadata && { metadata }),
    ...(set && { set: pairsOf('--set', 'min.insync.replicas=2', set) }),
  }
}

/** @throws TrialError('usage') */
export function requirementsOf({ require = [] }: ClusterFlags): Requirement[] {
  return [...new Set(require.flatMap(list => list.split(',')).map(word => word.trim()))].map(word => ({
    group: oneOf('failure', word.replace(/:loss$/, ''), FAILURE_GROUPS),
    isOnlyLoss: word.endsWith(':loss'),
  }))
}
