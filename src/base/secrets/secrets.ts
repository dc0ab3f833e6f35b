/**
 * Masks the confidential values that services of this thread have read. A simulation runs with the real values, so
 * digests and verdicts do not depend on this. What leaves it is masked: the result of a trial, and the rows of its
 * trace.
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
const DISCRIMINATOR = /^(?:kind|type|f|phase|role|state|status|verdict|anomaly|checkers?|guarantee|owed|mend)$/
const WORD = /^[a-z]+(?:-[a-z]+)*$/i

const names = new Map<string, string>()
const weakByField = new Map<string, Set<string>>()
const visible = new Set<string>()
let masker: Masker | undefined

export function addSecret(name: string, value: string): void {
  if (names.has(value)) return
  names.set(value, name)
  masker = undefined
}

/** A credential that is too short or too plain to be searched for by itself. */
export function addFieldSecret(field: string, value: string): void {
  weakByField.set(field, (weakByField.get(field) ?? new Set<string>()).add(value))
  masker = undefined
}

/** Names that a plan has, such as those of topics, are no secrets: its token shows them. */
export function keepVisible(texts: readonly string[]): void {
  for (const text of texts) {
    if (!visible.has(text)) masker = undefined
    visible.add(text)
  }
}

/** For tests, which share a process only while it knows no secret and no visible name. */
export const isMaskingUsed = (): boolean => names.size + weakByField.size + visible.size > 0

/** For tests, which share threads. */
export function forgetSecrets(): void {
  names.clear()
  weakByField.clear()
  masker = undefined
}

/** The value with `[NAME]` in place of each secret. What holds none is not copied. */
export function masked<T>(value: T): T {
  if (names.size + weakByField.size === 0) return value
  masker ??= new Masker([...weakByField].map(([field, values]) => new FieldSecret(field, [...values])))
  return masker.mask(value, '') as T
}

/** Unlike `masked`, it passes over plain words and paths, such as a database's name that a route has too. */
export function hasCredential(value: unknown): boolean {
  return masked(value) !== value && new Masker([], mayBeCredential).mask(value, '') !== value
}

const mayBeCredential = ({ name, text }: Secret): boolean =>
  isSecretName(name) || text.split(/[/._-]/).some(word => isRandom(word) || !/^[a-z]*\d{0,2}$/i.test(word))

/** `console.log` shows a Buffer as pairs of hexadecimal digits. */
const asInspectedBytes = (value: string): readonly SecretForm[] =>
  value.length < MIN_LENGTH
    ? []
    : [{ text: Buffer.from(value).toString('hex').replace(/..\B/g, '$& '), isEmbedded: true }]

type MaskOf = (name: string, length: number) => string

class Masker {
  private readonly search: SpellingSearch<Secret>
  private readonly fields: readonly FieldSecret[]
  /** A message stands in several rows of a trace, and readers know it again by its identity. */
  private readonly copies = new WeakMap<object, unknown>()

  constructor(fields: readonly FieldSecret[], isWanted: (secret: Secret) => boolean = () => true) {
    this.fields = fields
    const shown = [...visible]
    const all = [...names]
      // The state comparison decodes queries and forms, into which a service may have put the value unescaped.
      .flatMap(([value, name]) =>
        [...new Set([value, unescape(value.replaceAll('+', ' '))])].map(text => [text, name] as const),
      )
      .flatMap(([value, name]) => [...formsOf(value), ...asInspectedBytes(value)].map(form => ({ ...form, name })))
      .filter(({ text }) => text.length >= MIN_LENGTH && !shown.some(name => name.includes(text)))
      .filter(isWanted)
    this.search = new SpellingSearch(all.sort((a, b) => b.text.length - a.text.length))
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
    let [shown, end] = ['', 0]
    // Secrets may overlap, so the search goes on within each one.
    for (let found = this.search.next(text, 0); found !== undefined; found = this.search.next(text, found.at + 1)) {
      const { at: index, matches: secrets } = found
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
  const [length, next] = [end - at, text[end]]
  if (covered === secret.length) return isEmbedded || !(followsWord(text, at) || isInWord(next)) ? length : 0
  if (next === '…') return length
  // The beginning of a URL is also that of others. Its confidential parts are secrets of their own.
  if (covered < MIN_CUT_LENGTH || isInWord(next) || unescape(secret).includes('://')) return 0
  const start = secret.slice(0, covered)
  // A service may cut a secret without a mark. A plain word, such as the name of a table, is no sign of that.
  const isCut = text.startsWith('...', end) || isRandom(start)
  return isCut && !/^\/[a-z/]*$/.test(start) ? length : 0
}
