/**
 * A fault that a user asks for while the cluster runs: its kind, and those of its fields that matter, as texts. All
 * other fields have plain values.
 */
import { expectedBy, fits, type Schema } from '../base/schema.ts'
import { closest } from '../base/text/closest.ts'
import { type Micros, US_PER_MS, US_PER_SECOND } from '../base/time.ts'
import { TrialError } from '../base/trial-error.ts'
import { ApiKey } from '../kafka/protocol/api-keys.ts'
import { definitionOf, CLUSTER_KINDS, type FaultAction, type FaultKind, UNTIL_HEALED } from './fault.ts'
import { targetSchema, type Role, ROLE_NAMES, type Target } from './target.ts'

const ANY_BROKER: Target = { role: 'any-broker', pick: 0 }
/** Brokers are no voters, and the quorum goes on at once without a voter that does not lead it. */
const STANDBY: Target = { role: 'standby-controller', pick: 0 }
const BRIEFLY: Micros = 10 * US_PER_SECOND

/** By field. A field without a value here has to be given. */
const PLAIN: Readonly<Record<string, unknown>> = {
  target: ANY_BROKER,
  from: ANY_BROKER,
  to: { role: 'active-controller', pick: 0 } satisfies Target,
  durationUs: UNTIL_HEALED,
  pick: 0,
  machine: false,
  point: 'produce',
  shape: 'one',
  direction: 'both',
  scope: 'all',
  extraUs: 100 * US_PER_MS,
  hosts: 2,
  spacingUs: US_PER_SECOND,
  inTurn: true,
  covered: true,
  index: 'offset',
  endsWithKill: false,
  stepMs: 60_000,
  periodUs: US_PER_SECOND,
  driftPpm: 10_000,
  server: {},
  metadataVersion: 0,
  clientId: null,
  former: null,
  isSender: true,
  peers: 'clients',
  apiKeys: [ApiKey.Produce],
  isResponse: true,
}

/** Targets of kinds that hit no brokers. */
const PLAIN_TARGETS: Partial<Readonly<Record<FaultKind, Target>>> = {
  'remove-voter': STANDBY,
  'replace-voter': STANDBY,
}

/** Of these kinds the duration is also the time between two steps, or until a disk is replaced. */
const BRIEF: ReadonlySet<FaultKind> = new Set<FaultKind>([
  'bit-flip',
  'misdirected-write',
  'bad-sector',
  'swizzle',
  'remove-voter',
  'replace-voter',
  'rolling-restart',
])

const UNITS: Readonly<Record<string, Micros>> = { us: 1, ms: US_PER_MS, s: US_PER_SECOND, m: 60 * US_PER_SECOND }

/**
 * `given`: by field. Times may be given as `for=5s`, `extra=200ms`. `topic` and `partition` belong to a target that is
 * a role, such as `leader`. `hosts`: what a target may name.
 * @throws TrialError('usage') with a suggestion
 */
export function askedFault(kind: string, given: ReadonlyMap<string, string>, hosts: readonly string[]): FaultAction {
  if (!isKind(kind)) throw unknown('fault', kind, CLUSTER_KINDS)
  const { fields } = definitionOf(kind)
  const action: Record<string, unknown> = { kind }
  const read = new Set<string>()
  const textOf = (name: string): string | undefined => {
    const text = given.get(name)
    if (text !== undefined) read.add(name)
    return text
  }
  for (const [name, schema] of Object.entries(fields)) {
    const short = shortName(name)
    const text = textOf(name)
    const time = short === undefined ? undefined : textOf(short)
    const value =
      schema === targetSchema
        ? targetOf(text ?? roleByTopic(name, given), plainTarget(kind, name), { textOf, hosts })
        : time !== undefined
          ? timeOf(short!, time) / (name.endsWith('Ms') ? US_PER_MS : 1)
          : text !== undefined
            ? valueOf(text, schema)
            : name === 'durationUs' && BRIEF.has(kind)
              ? BRIEFLY
              : kind === 'break' && name === 'peers'
                ? undefined
                : PLAIN[name]
    if (!fits(schema, value))
      throw new TrialError(
        'usage',
        text === undefined && time === undefined ? `${kind} needs ${name}` : `${name} cannot be '${text ?? time}'`,
        `it takes ${expectedBy(schema)}`,
      )
    if (value !== undefined) action[name] = value
  }
  const names = Object.keys(fields).flatMap(name => shortName(name) ?? name)
  for (const name of given.keys()) if (!read.has(name)) throw unknown(`field of ${kind}`, name, names)
  return action as FaultAction
}

const isKind = (name: string): name is FaultKind => (CLUSTER_KINDS as readonly string[]).includes(name)

/** Without the unit, for values that name theirs. */
function shortName(field: string): string | undefined {
  return field === 'durationUs' ? 'for' : /^(\w+)(?:Us|Ms)$/.exec(field)?.[1]
}

function unknown(what: string, name: string, known: readonly string[]): TrialError {
  const near = closest(name, known)
  return new TrialError(
    'usage',
    `there is no ${what} called '${name}'`,
    near === undefined ? `known: ${known.join(', ')}` : `did you mean '${near}'? All: ${known.join(', ')}`,
  )
}

function timeOf(name: string, text: string): Micros {
  const [, sign, number, unit = 's'] = /^(-?)(\d+(?:\.\d+)?)(us|ms|s|m)?$/.exec(text.trim()) ?? []
  if (number === undefined) throw new TrialError('usage', `${name} takes a time such as 5s or 200ms, not '${text}'`)
  return Math.round(Number(`${sign}${number}`) * UNITS[unit]!)
}

function valueOf(text: string, schema: Schema): unknown {
  try {
    const value = JSON.parse(text) as unknown
    return fits(schema, value) ? value : text
  } catch {
    return text
  }
}

const plainTarget = (kind: FaultKind, field: string): Target =>
  (field === 'target' ? PLAIN_TARGETS[kind] : undefined) ?? (PLAIN[field] as Target)

/** A topic alone stands for its leader. Not for the two ends of a path: they would be the same host. */
const roleByTopic = (field: string, given: ReadonlyMap<string, string>): Role | undefined =>
  field === 'target' && given.has('topic') ? 'leader' : undefined

interface Known {
  readonly textOf: (name: string) => string | undefined
  readonly hosts: readonly string[]
}

/**
 * A host, or a role: then `topic` and `partition` say of which partition, and `pick` chooses among several hosts.
 * `plain`: the target if there is no name.
 */
function targetOf(name: string | undefined, plain: Target, { textOf, hosts }: Known): Target {
  const pick = Number(textOf('pick') ?? 0)
  if (name === undefined) return { ...plain, pick }
  const topic = textOf('topic')
  const partition = textOf('partition')
  const role = ROLE_NAMES.find(one => one === name)
  if (role === undefined && !hosts.includes(name)) throw unknown('host or role', name, [...hosts, ...ROLE_NAMES])
  if (role === undefined) return { host: name }
  if (topic === undefined) return { role, pick }
  return { role, pick, topic, partition: Number(partition ?? 0) }
}
