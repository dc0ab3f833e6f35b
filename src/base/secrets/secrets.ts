/**
 * Registers the secrets of services, whatever their runtime, and masks them. A simulation runs with the real values, so
 * digests and verdicts do not depend on this. What leaves it is masked: the result of a trial, the rows of its trace,
 * and last all that is printed.
 */
import { unescape } from 'node:querystring'
import { isSecretName } from './env-file.ts'
import { FieldSecret } from './field-secrets.ts'
import { formsOf, isRandom, MIN_LENGTH, type SecretForm } from './secret-forms.ts'
import { followsWord, isInWord, type Spelled, SpellingSearch } from './spellings.ts'

interface Secret extends SecretForm {
  /** Of its variable. */
  readonly name: string
}

/** So many characters of a secret count as the secret, if the text was cut after them. */
const MIN_CUT_LENGTH = 8

/** Fields by which code tells things apart. A password that happens to be `crash` must not change them. */
const DISCRIMINATOR = /^(?:kind|type|f|phase|role|state|status|verdict|anomaly|checkers?|guarantee|owed|fix|source)$/
const WORD = /^[a-z]+(?:-[a-z]+)*$/i

/** A service may obtain a new token for each record, and every search takes longer with each of them. */
const MAX_BRIEF = 500

/** The names of the secrets of the project, by their values. */
const names = new Map<string, string>()
/** The credentials that runs have revealed, with the most recent last. */
const revealed = new Map<string, { readonly name: string; readonly isKept: boolean }>()
const weakByField = new Map<string, Set<string>>()
const visible = new Set<string>()
let maskers: { all?: Masker; credentials?: Masker } = {}

export function addSecret(name: string, value: string): void {
  if (names.has(value)) return
  names.set(value, name)
  maskers = {}
}

/**
 * Registers a credential that only a run reveals, such as the token of a login.
 * @param isKept false if only the result of that run can show it
 */
export function addCredential(name: string, value: string, isKept = true): void {
  if (names.has(value)) return
  const earlier = revealed.get(value)
  revealed.delete(value)
  revealed.set(value, { name: earlier?.name ?? name, isKept: isKept || earlier?.isKept === true })
  if (earlier === undefined) for (const masker of Object.values(maskers)) masker.add(name, value)
}

/** Forgets the older credentials of runs whose results have been masked. Call this between trials. */
export function forgetOldCredentials(): void {
  const brief = [...revealed].filter(([, { isKept }]) => !isKept)
  if (brief.length <= MAX_BRIEF) return
  for (const [value] of brief.slice(0, -MAX_BRIEF / 2)) revealed.delete(value)
  maskers = {}
}

/** A credential that is too short or too plain to be searched for by itself. */
export function addFieldSecret(field: string, value: string): void {
  weakByField.set(field, (weakByField.get(field) ?? new Set<string>()).add(value))
  maskers = {}
}

/** Names that a plan has, such as those of topics, are no secrets: its token shows them. */
export function keepVisible(texts: readonly string[]): void {
  for (const text of texts) {
    if (!visible.has(text)) maskers = {}
    visible.add(text)
  }
}

const hasSecrets = (): boolean => names.size + revealed.size + weakByField.size > 0

/** For tests, which share a process only while it knows no secret and no visible name. */
export const isMaskingUsed = (): boolean => hasSecrets() || visible.size > 0

/** For tests, which share threads. */
export function forgetSecrets(): void {
  names.clear()
  revealed.clear()
  weakByField.clear()
  maskers = {}
}

/** A secret of the project keeps the name of its setting, also if a run has revealed it first. */
const allSecrets = (): Named => new Map([...[...revealed].map(([value, { name }]) => [value, name] as const), ...names])

const weakFields = (): readonly FieldSecret[] =>
  [...weakByField].map(([field, values]) => new FieldSecret(field, [...values]))

/** The value with `[NAME]` in place of each secret. What holds none is not copied. */
export function masked<T>(value: T): T {
  if (!hasSecrets()) return value
  return (maskers.all ??= new Masker(allSecrets(), weakFields())).mask(value, '') as T
}

/**
 * The last filter on all output. Unlike `masked`, it passes over plain words and paths, such as the name of a database,
 * because the harness's own sentences and commands may have them too.
 */
export function maskedOutput<T>(value: T): T {
  if (!hasSecrets()) return value
  return (maskers.credentials ??= new Masker(allSecrets(), [], mayBeCredential)).mask(value, '') as T
}

/** Only the secrets of the project count, so that the answer does not depend on the earlier trials of the thread. */
export function hasCredential(value: unknown): boolean {
  return maskedOutput(value) !== value && new Masker(names, [], mayBeCredential).mask(value, '') !== value
}

const mayBeCredential = ({ name, text }: Secret): boolean =>
  isSecretName(name) || text.split(/[/._-]/).some(word => isRandom(word) || !/^[a-z]*\d{0,2}$/i.test(word))

/** `console.log` shows a Buffer as pairs of hexadecimal digits. */
const asInspectedBytes = (value: string): readonly SecretForm[] =>
  value.length < MIN_LENGTH
    ? []
    : [{ text: Buffer.from(value).toString('hex').replace(/..\B/g, '$& '), isEmbedded: true }]

type MaskOf = (name: string, length: number) => string

/** The names of secrets, by their values. */
type Named = ReadonlyMap<string, string>

class Masker {
  private readonly search = new SpellingSearch<Secret>()
  private readonly fields: readonly FieldSecret[]
  private readonly isWanted: (secret: Secret) => boolean
  /** A message stands in several rows of a trace, and readers know it again by its identity. */
  private copies = new WeakMap<object, unknown>()

  constructor(secrets: Named, fields: readonly FieldSecret[], isWanted: (secret: Secret) => boolean = () => true) {
    this.fields = fields
    this.isWanted = isWanted
    for (const [value, name] of secrets) this.add(name, value)
  }

  add(name: string, value: string): void {
    const shown = [...visible]
    // The state comparison decodes queries and forms, into which a service may have put the value unescaped.
    const secrets = [...new Set([value, unescape(value.replaceAll('+', ' '))])]
      .flatMap(text => [...formsOf(text), ...asInspectedBytes(text)].map(form => ({ ...form, name })))
      .filter(({ text }) => text.length >= MIN_LENGTH && !shown.some(one => one.includes(text)))
    for (const secret of secrets.filter(this.isWanted)) this.search.add(secret)
    this.copies = new WeakMap()
  }

  mask(value: unknown, field: string): unknown {
    if (typeof value === 'string')
      return DISCRIMINATOR.test(field) && WORD.test(value) ? value : this.hide(value, field, name => `[${name}]`)
    if (typeof value === 'number' && this.fields.some(one => one.isNamed(field))) {
      const shown = this.mask(String(value), field)
      return shown === String(value) ? value : shown
    }
    // Record batches have checksums and may be compressed: their texts are masked when they are decoded.
    if (typeof value !== 'object' || value === null || (field === 'records' && value instanceof Uint8Array))
      return value
    if (!this.copies.has(value)) {
      // It may contain itself.
      this.copies.set(value, value)
      this.copies.set(value, this.copyOf(value, field))
    }
    return this.copies.get(value)
  }

  private copyOf(value: object, field: string): unknown {
    if (value instanceof Uint8Array) {
      const text = Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1')
      const shown = this.hide(text, field, (_, length) => '*'.repeat(length))
      return shown === text ? value : Buffer.from(shown, 'latin1')
    }
    if (Array.isArray(value)) {
      const copy = value.map(element => this.mask(element, field))
      return copy.every((element, index) => Object.is(element, value[index])) ? value : copy
    }
    if (ArrayBuffer.isView(value)) return value
    const entries = Object.entries(value)
    const isWeak = (name: unknown): boolean => typeof name === 'string' && this.fields.some(one => one.isNamed(name))
    // A union of Avro wraps its value in an object, and the evidence of a wrong value names its column beside it.
    const owner = [field, Reflect.get(value, 'column')].find(isWeak)
    // Keys are masked only where they are data, such as addresses with their counts.
    const copy = entries.map(([key, inner]) => [
      /^[a-z-]+$/i.test(key) ? key : this.mask(key, ''),
      this.mask(inner, isWeak(key) ? key : (owner ?? key)),
    ])
    const isSame = copy.every(
      ([key, inner], index) => key === entries[index]![0] && Object.is(inner, entries[index]![1]),
    )
    return isSame ? value : Object.fromEntries(copy)
  }

  private hide(text: string, field: string, maskOf: MaskOf): string {
    const shown = this.replaced(text, maskOf)
    return this.fields.reduce((rest, one) => one.hide(rest, field, length => maskOf(one.name, length)), shown)
  }

  private replaced(text: string, maskOf: MaskOf): string {
    let shown = ''
    let end = 0
    // Secrets may overlap, so the search goes on within each one.
    for (let found = this.search.next(text, 0); found !== undefined; found = this.search.next(text, found.at + 1)) {
      const { at: index, matches } = found
      // Of equally long matches, the shortest secret names the mask: it is the one that stands there as a whole.
      const secrets = matches.toSorted((a, b) => b.text.length - a.text.length)
      const lengths = secrets.map(secret => lengthAt(text, index, secret))
      const length = Math.max(...lengths)
      if (length === 0 || index + length <= end) continue
      shown +=
        text.slice(end, index) +
        maskOf(secrets[lengths.lastIndexOf(length)]!.name, index + length - Math.max(end, index))
      end = index + length
    }
    return shown + text.slice(end)
  }
}

/** How many characters of the secret stand at this place; 0 if they are something else. */
function lengthAt(text: string, at: number, { text: secret, isEmbedded, end, covered }: Secret & Spelled): number {
  const length = end - at
  const next = text[end]
  if (covered === secret.length) return isEmbedded || !(followsWord(text, at) || isInWord(next)) ? length : 0
  if (next === '…') return length
  // The beginning of a URL is also that of others. Its confidential parts are secrets of their own.
  if (covered < MIN_CUT_LENGTH || isInWord(next) || unescape(secret).includes('://')) return 0
  const start = secret.slice(0, covered)
  // A service may cut a secret without a mark. A plain word, such as the name of a table, is no sign of that.
  const isCut = text.startsWith('...', end) || isRandom(start)
  return isCut && !/^\/[a-z/]*$/.test(start) ? length : 0
}
