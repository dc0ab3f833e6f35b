/**
 * Replaces known secrets in what is recorded and then checked. Unlike the masks of output, these keep all that a
 * verdict depends on: different texts stay different, ids stay, and a dead-letter sink is still named like one. A mask
 * is named after its setting, so a token also works for a colleague who has other secrets.
 */
import { formsOf, MIN_LENGTH, type SecretForm } from '../../../base/secret-forms.ts'
import { idsIn, withoutIds } from '../../traces.ts'
import { FOR_FAILURES } from '../../traffic/parked-records.ts'

interface Form extends SecretForm {
  /** What its mask has after the name of the setting. */
  readonly part: string
}

/** An id, and the character beside it that shows where it ends. */
const ID_CONTEXT = 8
const FAILURE_WORDS = new RegExp(FOR_FAILURES, 'gi')

const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
const anyOf = (patterns: readonly string[]): RegExp => new RegExp(patterns.join('|') || '(?!)', 'g')

/** All texts here have one character for each byte, as Node reads HTTP, so that binary bodies stay intact. */
export class Masks {
  private readonly masks = new Map<string, string>()
  private readonly texts = new Map<string, string>()
  private readonly secrets: RegExp

  /** @param visible names such as those of topics, which are no secrets even if a setting has them */
  constructor(secrets: readonly (readonly [name: string, value: string])[], visible: readonly string[] = []) {
    const patterns = new Map<string, string>()
    for (const [name, value] of secrets)
      for (const form of namedForms(value)) {
        const text = Buffer.from(form.text).toString('latin1')
        if (text.length < MIN_LENGTH || this.masks.has(text) || visible.includes(text.replace(/^\//, ''))) continue
        let mask = maskOf(name + form.part, text)
        for (let count = 2; this.texts.has(mask); count++) mask = maskOf(`${name}${form.part}~${count}`, text)
        this.masks.set(text, mask)
        this.texts.set(mask, text)
        patterns.set(text, form.isEmbedded ? escaped(text) : asWord(text))
      }
    this.secrets = anyOf([...patterns].sort(([a], [b]) => b.length - a.length).map(([, pattern]) => pattern))
  }

  hide(text: string): string {
    return text.replace(this.secrets, (secret: string, at: number) => {
      const mask = this.masks.get(secret)!
      const before = text.slice(Math.max(0, at - ID_CONTEXT), at)
      const after = text.slice(at + secret.length, at + secret.length + ID_CONTEXT)
      // A setting `order-1` is not what stands in `order-1000001`.
      const kept = idsIn(before + mask + after)
      return [...idsIn(before + secret + after)].every(id => kept.has(id)) ? mask : secret
    })
  }

  /** For the name of an injection point, in which `{id}` has replaced all that looks like an id. */
  hideInName(name: string): string {
    const withIds = [...this.masks.keys()].filter(text => idsIn(text).size > 0)
    const whole = withIds.reduce(
      (rest, text) => (withoutIds(text) === '{id}' ? rest : rest.replaceAll(withoutIds(text), () => text)),
      Buffer.from(name).toString('latin1'),
    )
    return Buffer.from(this.hide(whole).replace(/\[[^[\]]+\]/g, withoutIds), 'latin1').toString()
  }

  /** Puts back the secrets that the project still has. */
  reveal(text: string): string {
    return text.replace(
      /(\/?)(\[[^[\]]+\])/g,
      (all, slash: string, mask: string) => this.texts.get(all) ?? slash + (this.texts.get(mask) ?? mask),
    )
  }
}

function namedForms(value: string): readonly Form[] {
  const url = /^https?:/i.test(value) ? URL.parse(value) : null
  const path = url?.pathname.replace(/\/$/, '') ?? ''
  const parts = new Map([
    [url?.hostname, '.host'],
    [path, '.path'],
    [value, ''],
  ])
  return [...formsOf(value), { text: path, isEmbedded: false }]
    .filter(({ text }) => text !== `${path}/`)
    .map(form => ({ ...form, part: parts.get(form.text) ?? '.part' }))
}

/** `%20` and `\n` end with a letter or digit, but are no part of a word. */
const WORD_START = String.raw`(?<=^|[^A-Za-z\d]|%[\dA-F]{2}|\\[nrt])`
const asWord = (text: string): string => `${text.startsWith('/') ? '' : WORD_START}${escaped(text)}(?![A-Za-z\\d])`

function maskOf(name: string, text: string): string {
  // The last word of a sink decides whether it is one for dead letters, and the name of a setting must not.
  const label = name.replace(/[^\w.~-]/g, '_').replace(FAILURE_WORDS, word => `${word[0]}-${word.slice(1)}`)
  const failure = FOR_FAILURES.exec(text.split(/[ /]/).at(-1)!) ?? []
  return `${text.startsWith('/') ? '/' : ''}[${[label, ...failure, ...idsIn(text)].join(':')}]`
}
