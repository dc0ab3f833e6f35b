/**
 * Registers the secrets of services, whatever their runtime, and masks them. A simulation runs with the real values, so
 * digests and verdicts do not depend on this. What leaves it is masked: the result of a trial, the rows of its trace,
 * and last all that is printed. A mask names its value's setting, and is numbered if several values share that name, as
 * in `[id]` and `[id~2]`.
 */
import { resolve } from 'node:path'
import { groupBy } from '../group-by.ts'
import { isSecretName } from './env-file.ts'
import { FieldSecret } from './field-secrets.ts'
import { Masker, type Secret } from './masker.ts'
import { forgetOperationNames } from './own-words.ts'
import { isRandom } from './secret-forms.ts'

/** Where a value comes from. A file has its absolute path, and a definition its name. */
export type SecretSource = 'environment' | 'traffic' | `file:${string}` | `definition:${string}`

export interface KnownSecret {
  readonly name: string
  readonly value: string
  readonly source: SecretSource
  /** It is masked only beside its name, because it is too short or too plain to be searched for by itself. */
  readonly isWeak?: true
  readonly row?: SecretRow | undefined
}

/** The fields around a value in its file, which show whether a position still has the same thing. */
export interface SecretRow {
  /** It is in a list, so its position counts even while it is the only one. */
  readonly isListed: boolean
  /** Each has the keys that lead to it. */
  fields(): readonly (readonly [path: readonly string[], value: string])[]
}

interface Revealed extends KnownSecret {
  /** Its position among the credentials of that name in the latest run that had it, from 1. */
  readonly number: number
  readonly isKept: boolean
}

/** A service may obtain a new token for each record, and every search takes longer with each of them. */
const MAX_BRIEF = 500

/** The secrets of the project, in the order in which they were found. A value may have several names and sources. */
const ofProject = new Map<string, KnownSecret>()
/** The credentials that runs have revealed, by their values, with the most recent last. */
const revealed = new Map<string, Revealed>()
/** Names and sources that the user has declared harmless. */
const harmless = new Set<string>()
const visible = new Set<string>()
/** The names of the workloads whose definitions have secrets. */
const withSecrets = new Set<string>()
const codeOfDefinitions = new Set<string>()
/** What is derived from the state above, on demand. */
let derived: { labels?: Labels; all?: Masker; credentials?: Masker } = {}

let revelations = 0

/** Rises with each new secret of the project, and each time that a run reveals a credential. */
export const timesRevealed = (): number => revelations

export function addSecret(secret: KnownSecret): void {
  const key = [secret.source, secret.name, secret.value].join('\0')
  if (ofProject.has(key)) return
  ofProject.set(key, secret)
  revelations++
  derived = {}
}

/**
 * Registers a credential that only a run reveals, such as the token of a login.
 * @param number its position among the credentials of that name in this run, so that earlier trials change no mask
 * @param isKept false if only the result of that run can show it
 */
export function addCredential(name: string, value: string, number: number, isKept = true): void {
  if (labels().secrets.has(value) || harmless.has(name)) return
  revelations++
  const earlier = revealed.get(value)
  revealed.delete(value)
  const source = 'traffic'
  revealed.set(value, {
    name: earlier?.name ?? name,
    value,
    source,
    number,
    isKept: isKept || earlier?.isKept === true,
  })
  for (const masker of [derived.all, derived.credentials])
    if (earlier === undefined) masker?.add(name, value)
    else if (earlier.number !== number) masker?.forgetCopies()
}

/** The arguments with which another thread adds the credentials that the runs of this one have revealed. */
export type RevealedCredentials = readonly (readonly [name: string, value: string, number: number])[]

export const revealedCredentials = (): RevealedCredentials =>
  [...revealed.values()].map(({ name, value, number }) => [name, value, number])

/** Forgets the older credentials of runs whose results have been masked. Call this between trials. */
export function forgetOldCredentials(): void {
  const brief = [...revealed].filter(([, { isKept }]) => !isKept)
  if (brief.length <= MAX_BRIEF) return
  for (const [value] of brief.slice(0, -MAX_BRIEF / 2)) revealed.delete(value)
  derived = {}
}

/** @param entries the `harmless` of a definition: names of variables and settings, and paths from `folder` */
export function declareHarmless(entries: readonly string[], folder: string): void {
  for (const entry of entries) harmless.add(entry).add(`file:${resolve(folder, entry)}`)
  if (entries.length > 0) derived = {}
}

/** The variable of the machine from which a setting of a definition has its value, or else the secret itself. */
export function originOf(secret: KnownSecret): KnownSecret {
  if (!secret.source.startsWith('definition:')) return secret
  return projectSecretsKnown().find(({ source, value }) => source === 'environment' && value === secret.value) ?? secret
}

export const isDeclaredHarmless = (secret: KnownSecret): boolean =>
  harmless.size > 0 && [secret, originOf(secret)].some(({ name, source }) => harmless.has(name) || harmless.has(source))

export function noteSecretsOf(workload: string, secrets: readonly KnownSecret[]): void {
  if (secrets.every(isDeclaredHarmless)) withSecrets.delete(workload)
  else withSecrets.add(workload)
}

export const knowsSecrets = (workload: string): boolean => withSecrets.has(workload)

export function noteCode(code: readonly string[]): void {
  for (const module of code) codeOfDefinitions.add(module)
}

/** Tells whether the code of a definition has the value as a string. */
export const isLiteral = (value: string): boolean =>
  [...codeOfDefinitions].some(code => ["'", '"', '`'].some(quote => code.includes(quote + value + quote)))

/** Tells whether a definition names a sink whose address has this text, as in `sinks` or `times`. */
export const isInNamedSink = (text: string): boolean =>
  [...codeOfDefinitions].some(code => code.match(/\b[A-Z]+ \w+:\/\/\S+/g)?.some(sink => sink.includes(text)))

/** Names that a plan has, such as those of topics, are no secrets: its token shows them. */
export function keepVisible(texts: readonly string[]): void {
  for (const text of texts) {
    if (!visible.has(text)) derived = {}
    visible.add(text)
  }
}

const hasSecrets = (): boolean => ofProject.size + revealed.size > 0

/** For tests, which share a process only while it knows no secret and no visible name. */
export const isMaskingUsed = (): boolean => hasSecrets() || visible.size + harmless.size > 0

/** For tests, which share threads. */
export function forgetSecrets(): void {
  ofProject.clear()
  revealed.clear()
  harmless.clear()
  withSecrets.clear()
  visible.clear()
  codeOfDefinitions.clear()
  forgetOperationNames()
  derived = {}
}

interface Labels {
  /** The masked secrets of the project, by their values. The first source that has a value names it. */
  readonly secrets: ReadonlyMap<string, KnownSecret & { readonly number: number }>
  /** How many of them have each name. */
  readonly counts: ReadonlyMap<string, number>
}

function labels(): Labels {
  if (derived.labels !== undefined) return derived.labels
  const secrets = new Map<string, KnownSecret & { number: number }>()
  const counts = new Map<string, number>()
  for (const secret of ofProject.values()) {
    if (secrets.has(secret.value) || isDeclaredHarmless(secret)) continue
    const number = (counts.get(secret.name) ?? 0) + 1
    counts.set(secret.name, number)
    secrets.set(secret.value, { ...secret, number })
  }
  return (derived.labels = { secrets, counts })
}

function labelOf(value: string): string {
  const { secrets, counts } = labels()
  const { name, number, source } = secrets.get(value) ?? revealed.get(value)!
  const position = source === 'traffic' ? (counts.get(name) ?? 0) + number : number
  return position === 1 ? name : `${name}~${position}`
}

/** All secrets of the project, also those that are declared harmless. */
export const projectSecretsKnown = (): readonly KnownSecret[] => [...ofProject.values()]

/** The secrets that are masked, by the texts between the brackets of their masks. */
export const secretsByLabel = (): ReadonlyMap<string, KnownSecret> =>
  new Map([...revealed.values(), ...labels().secrets.values()].map(secret => [labelOf(secret.value), secret]))

const maskedOfProject = (): readonly KnownSecret[] => projectSecretsKnown().filter(one => !isDeclaredHarmless(one))

/** The secrets of the project that are masked wherever they stand. */
export function searchedSecrets(): readonly KnownSecret[] {
  const shown = [...visible]
  return maskedOfProject().filter(({ isWeak, value }) => isWeak !== true && !shown.some(one => one.includes(value)))
}

function maskerOf(options: { fields?: readonly FieldSecret[]; isWanted?: (secret: Secret) => boolean }): Masker {
  const secrets = [...revealed.values(), ...maskedOfProject().filter(({ isWeak }) => isWeak !== true)]
  return new Masker(secrets, { labelOf, visible: [...visible], ...options })
}

function maskerOfAll(): Masker {
  if (derived.all !== undefined) return derived.all
  const weak = groupBy(
    maskedOfProject().filter(({ isWeak }) => isWeak === true),
    ({ name }) => name,
  )
  const fields = [...weak].map(
    ([name, secrets]) =>
      new FieldSecret(
        name,
        secrets.map(({ value }) => value),
      ),
  )
  return (derived.all = maskerOf({ fields }))
}

/** The data with `[NAME]` in place of each secret. What holds none is not copied. */
export const masked = <T>(data: T): T => (hasSecrets() ? (maskerOfAll().mask(data, 'data') as T) : data)

/** Like `masked`, for sentences of the harness. Their own words stay, even if a secret is the same plain word. */
export const maskedSentences = <T>(sentences: T): T =>
  hasSecrets() ? (maskerOfAll().mask(sentences, 'sentence') as T) : sentences

/**
 * The last filter on all output. Unlike `maskedSentences`, it passes over plain words and paths, such as the name of a
 * database, because the commands that the harness prints may have them too.
 */
export function maskedOutput<T>(value: T): T {
  if (!hasSecrets()) return value
  return (derived.credentials ??= maskerOf({ isWanted: mayBeCredential })).mask(value, 'sentence') as T
}

/**
 * Tells whether the value has a part or an encoding of a credential. Only the secrets of the project count, and not
 * those that the traffic of earlier trials has revealed.
 */
export function hasCredential(value: unknown): boolean {
  const isWanted = (secret: Secret): boolean => mayBeCredential(secret) && !/^[a-z]+$/i.test(secret.text)
  if (maskedOutput(value) === value) return false
  return new Masker(searchedSecrets(), { labelOf, visible: [...visible], isWanted }).mask(value, 'data') !== value
}

const mayBeCredential = ({ name, text }: Secret): boolean =>
  isSecretName(name) || text.split(/[/._-]/).some(word => isRandom(word) || !/^[a-z]*\d{0,2}$/i.test(word))
