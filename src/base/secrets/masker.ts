/** Replaces a given set of secrets by their masks, in texts and in all that a value contains. */
import { unescape } from 'node:querystring'
import { isSecretName } from './env-file.ts'
import type { FieldSecret } from './field-secrets.ts'
import { isOwnName, isOwnWordAt } from './own-words.ts'
import { isRunName, runNamesIn, type NameSpan } from './run-names.ts'
import { formsOf, isRandom, MIN_LENGTH, type SecretForm } from './secret-forms.ts'
import { followsWord, isInWord, type Spelled, SpellingSearch } from './spellings.ts'

export interface Secret extends SecretForm {
  /** Of its variable. */
  readonly name: string
  /** The whole value, of which `text` is a part or an encoding. */
  readonly value: string
}

export interface MaskerOptions {
  /** Gives the text between the brackets of a value's mask. */
  readonly labelOf: (value: string) => string
  /** Texts that contain no secret, whatever a setting says. */
  readonly visible: readonly string[]
  readonly fields?: readonly FieldSecret[]
  readonly isWanted?: (secret: Secret) => boolean
}

/** In a `sentence`, the harness has put data between words of its own. */
export type TextKind = 'data' | 'sentence'

/** So many characters of a secret count as the secret, if the text was cut after them. */
const MIN_CUT_LENGTH = 8

/** Fields by which code tells things apart. A password that happens to be `crash` must not change them. */
const DISCRIMINATOR = /^(?:kind|type|phase|role|state|status|verdict|guarantee|owed|fix|source)$/
/** Such fields whose values a user may name. */
const USERS_DISCRIMINATOR = /^(?:f|anomaly|checkers?)$/
const WORD = /^[a-z]+(?:-[a-z]+)*$/i

/** `console.log` shows a Buffer as pairs of hexadecimal digits. */
const asInspectedBytes = (value: string): readonly SecretForm[] =>
  value.length < MIN_LENGTH
    ? []
    : [{ text: Buffer.from(value).toString('hex').replace(/..\B/g, '$& '), isEmbedded: true }]

/** Makes the mask from its label and the length of the text that it replaces. */
type MaskOf = (label: string, length: number) => string

const maskOfText: MaskOf = label => `[${label}]`

/** Bytes keep their length, because a message may store it. */
const maskOfBytes: MaskOf = (label, length) => (label.length + 2 > length ? '' : `[${label}]`).padEnd(length, '*')

export class Masker {
  private readonly search = new SpellingSearch<Secret>()
  private readonly options: MaskerOptions
  private readonly fields: readonly FieldSecret[]
  /** A message stands in several rows of a trace, and readers know it again by its identity. */
  private copies = { data: new WeakMap<object, unknown>(), sentence: new WeakMap<object, unknown>() }
  /** The same few names of fields occur in every row. */
  private readonly plainKeys = new Set<string>()

  constructor(secrets: Iterable<{ readonly name: string; readonly value: string }>, options: MaskerOptions) {
    this.options = options
    this.fields = options.fields ?? []
    for (const { name, value } of secrets) this.add(name, value)
  }

  add(name: string, value: string): void {
    const { visible, isWanted = () => true } = this.options
    // The state comparison decodes queries and forms, into which a service may have put the value unescaped.
    const secrets = [...new Set([value, unescape(value.replaceAll('+', ' '))])]
      .flatMap(text => [...formsOf(text), ...asInspectedBytes(text)].map(form => ({ ...form, name, value })))
      .filter(({ text }) => text.length >= MIN_LENGTH && !isRunName(text) && !visible.some(one => one.includes(text)))
      .filter(({ isOrdinaryPath }) => isOrdinaryPath !== true || isSecretName(name))
    for (const secret of secrets.filter(isWanted)) this.search.add(secret)
    this.forgetCopies()
  }

  /** Call this when a label has changed. */
  forgetCopies(): void {
    this.plainKeys.clear()
    this.copies = { data: new WeakMap(), sentence: new WeakMap() }
  }

  /** @param field the name under which the value stands, if any */
  mask(value: unknown, kind: TextKind, field = ''): unknown {
    if (typeof value === 'string') {
      if (USERS_DISCRIMINATOR.test(field) && WORD.test(value)) return value
      const shown = this.hide(value, kind, field, maskOfText)
      return shown !== value && DISCRIMINATOR.test(field) && isOwnName(value) ? value : shown
    }
    if (typeof value === 'number' && this.fields.some(one => one.isNamed(field))) {
      const shown = this.mask(String(value), 'data', field)
      return shown === String(value) ? value : shown
    }
    // Record batches have checksums and may be compressed: their texts are masked when they are decoded.
    if (typeof value !== 'object' || value === null || (field === 'records' && value instanceof Uint8Array))
      return value
    const copies = this.copies[kind]
    if (!copies.has(value)) {
      // It may contain itself.
      copies.set(value, value)
      copies.set(value, this.copyOf(value, kind, field))
    }
    return copies.get(value)
  }

  private copyOf(value: object, kind: TextKind, field: string): unknown {
    if (value instanceof Uint8Array) {
      const text = Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1')
      const shown = this.hide(text, 'data', field, maskOfBytes)
      return shown === text ? value : Buffer.from(shown, 'latin1')
    }
    if (Array.isArray(value)) {
      const copy = value.map(element => this.mask(element, kind, field))
      return copy.every((element, index) => Object.is(element, value[index])) ? value : copy
    }
    if (ArrayBuffer.isView(value)) return value
    const entries = Object.entries(value)
    const isWeak = (name: unknown): boolean => typeof name === 'string' && this.fields.some(one => one.isNamed(name))
    // A union of Avro wraps its value in an object, and the evidence of a wrong value names its column beside it.
    const owner = [field, Reflect.get(value, 'column')].find(isWeak)
    const copy = entries.map(([key, inner]) => [
      this.maskedKey(key),
      this.mask(inner, key === 'evidence' ? 'data' : kind, isWeak(key) ? key : (owner ?? key)),
    ])
    const isSame = copy.every(
      ([key, inner], index) => key === entries[index]![0] && Object.is(inner, entries[index]![1]),
    )
    return isSame ? value : Object.fromEntries(copy)
  }

  /** A key may be data, such as an address with its count. */
  private maskedKey(key: string): string {
    if (this.plainKeys.has(key)) return key
    const shown = this.hide(key, 'data', '', maskOfText)
    if (shown !== key && !isOwnName(key)) return shown
    if (WORD.test(key)) this.plainKeys.add(key)
    return key
  }

  private hide(text: string, kind: TextKind, field: string, maskOf: MaskOf): string {
    const maskOfValue = (value: string, length: number): string => maskOf(this.options.labelOf(value), length)
    return this.fields.reduce((rest, one) => one.hide(rest, field, maskOfValue), this.replaced(text, kind, maskOf))
  }

  private replaced(text: string, kind: TextKind, maskOf: MaskOf): string {
    let shown = ''
    let end = 0
    let names: readonly NameSpan[] | undefined
    // Secrets may overlap, so the search goes on within each one.
    for (let found = this.search.next(text, 0); found !== undefined; found = this.search.next(text, found.at + 1)) {
      const { at, matches } = found
      // Of equally long matches, the shortest secret names the mask: it is the one that stands there as a whole.
      const secrets = matches.toSorted((a, b) => b.text.length - a.text.length)
      const lengths = secrets.map(secret => lengthAt(text, at, secret))
      const length = Math.max(...lengths)
      if (length === 0 || (kind === 'sentence' && isOwnWordAt(text, at, length))) continue
      names ??= runNamesIn(text)
      if (names.some(([from, to]) => from <= at && at + length <= to)) continue
      const { value } = secrets[lengths.lastIndexOf(length)]!
      // The slashes around a part of a URL stay, so that the rest still reads as a URL.
      const isUrl = value.includes('://')
      const from = Math.max(end, isUrl && text[at] === '/' ? at + 1 : at)
      const to = isUrl && text[at + length - 1] === '/' ? at + length - 1 : at + length
      if (to <= end) continue
      shown += text.slice(end, from) + maskOf(this.options.labelOf(value), to - from)
      end = to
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
