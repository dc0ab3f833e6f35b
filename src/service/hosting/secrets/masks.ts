/**
 * Replaces known secrets in the recording of real processes, which is then checked. Unlike the masks in terminal
 * output, these masks keep all that a verdict depends on: different texts stay different, ids stay, and a dead-letter
 * sink is still named like one. A mask is named after its setting, so a token also works for a colleague who has other
 * secrets.
 */
import { FAILURE_WORD } from '../../definition/failure-names.ts'
import { isSecretName } from '../../../base/secrets/env-file.ts'
import { formsOf, isOrdinaryPathOf, MIN_LENGTH, type SecretForm } from '../../../base/secrets/secret-forms.ts'
import { followsWord, isInWord, type Spelled, SpellingSearch, withSpelling } from '../../../base/secrets/spellings.ts'
import { idsIn, withoutIds } from '../../side-effects.ts'

interface Form extends SecretForm {
  /** The suffix after the setting's name in the mask, such as `.host`. */
  readonly part: string
}

interface Secret extends SecretForm {
  readonly name: string
  /** The text with which the secret's mask begins. */
  readonly label: string
  readonly mask: string
  /** An ordinary path is a secret only as a part of its URL, so only in calls to this host. */
  readonly host?: string
}

export const MASK = /\[[a-z_][\w.~:-]*\]/i
/** Finds the label and the name. A mask in a recording adds which part it hides, its spelling, and the ids in it. */
export const LABELLED_MASKS = /\[(([^[\]"]+?)(?:\.(?:host|path|part))?(?:[~:][^[\]"]*)?)\]/g

/** This many characters cover an id, and the character beside it that shows where the id ends. */
const ID_CONTEXT = 8
const FAILURE_WORDS = new RegExp(FAILURE_WORD, 'gi')

/** Hides and restores secrets. Texts are Latin-1 (one character per byte), so that binary bodies stay intact. */
export class Masks {
  private readonly masks = new Map<string, string>()
  private readonly texts = new Map<string, string>()
  private readonly secrets: Secret[] = []
  private readonly search = new SpellingSearch<Secret>()
  private readonly labels = new Set<string>()
  /** Thousands of samples may have a field of the same name, so numbering goes on where it has stopped. */
  private readonly counts = new Map<string, number>()
  private readonly visible: readonly string[]

  /** @param visible topic names and the like, which are no secrets even if a setting has them */
  constructor(secrets: readonly (readonly [name: string, value: string])[], visible: readonly string[] = []) {
    this.visible = visible
    for (const [name, value] of secrets) this.add(name, value)
  }

  /** @param isShown tells which forms are not hidden. Their masks are still revealed, since stored runs have them. */
  add(name: string, value: string, isShown: (form: SecretForm) => boolean = () => false): void {
    const { labels, counts, visible } = this
    for (const form of namedForms(value)) {
      const text = Buffer.from(form.text).toString('latin1')
      if (text.length < MIN_LENGTH || this.masks.has(text) || visible.includes(text.replace(/^\//, ''))) continue
      let label = name + form.part
      const first = maskOf(label, text)
      let count = counts.get(first) ?? 1
      while (this.texts.has(maskOf(label, text))) label = `${name}${form.part}~${++count}`
      counts.set(first, count)
      const mask = maskOf(label, text)
      this.masks.set(text, mask)
      this.texts.set(mask, text)
      // Masks that differ only in an id or a leading slash share a label, but masks of other spellings cannot.
      while (labels.has(label)) label += '_'
      labels.add(label)
      const isOrdinary = form.isOrdinaryPath === true && !isSecretName(name)
      const secret = { ...form, label, name, mask, ...(isOrdinary && { host: URL.parse(value)?.host ?? '' }) }
      this.secrets.push(secret)
      if (!isShown(form)) this.search.add(secret)
      if (isOrdinary || isShown(form)) this.masks.delete(text)
    }
  }

  /**
   * @param otherMask makes masks that `reveal` cannot undo, from the text as it stands there and the secret's name
   * @param host the host of the call, if the text is its path
   */
  hide(text: string, otherMask?: (secret: string, name: string) => string, host?: string): string {
    let shown = ''
    let end = 0
    for (let found = this.search.next(text, 0); found; found = this.search.next(text, Math.max(end, found.at + 1))) {
      const { at, matches } = found
      const [match] = matches
        .filter(one => (one.host ?? host) === host && isWhole(text, at, one))
        .sort((a, b) => b.end - a.end)
      if (match === undefined) continue
      const secret = text.slice(at, match.end)
      const plainMask = this.masks.get(secret) ?? (secret === match.text ? match.mask : undefined)
      const mask = otherMask?.(secret, match.name) ?? plainMask ?? spelledMask(match, match.spelling)
      const before = text.slice(Math.max(0, at - ID_CONTEXT), at)
      const after = text.slice(match.end, match.end + ID_CONTEXT)
      // A match stays unmasked if its mask would destroy an id, as the secret `order-1` would in `order-1000001`.
      const kept = idsIn(before + mask + after)
      shown += text.slice(end, at) + ([...idsIn(before + secret + after)].every(id => kept.has(id)) ? mask : secret)
      end = match.end
    }
    return shown + text.slice(end)
  }

  /** Each part is masked by itself, because an injection point is named without the host. */
  hideAddress(host: string, path: string): string {
    return this.hide(host) + this.hide(path, undefined, host)
  }

  /** All secrets of one name get the same mask, so that a path is the same in every run, whichever token it has. */
  hideAlike(text: string): string {
    return this.hide(text, (secret, name) => maskOf(name, secret))
  }

  /** Masks the name of an injection point, in which `{id}` has already replaced everything that looks like an id. */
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
      (all, slash: string, mask: string) => this.textOf(all) ?? slash + (this.textOf(mask) ?? mask),
    )
  }

  private textOf(mask: string): string | undefined {
    const spelling = /~([a-z-]+)[:\]]/.exec(mask)?.[1]?.replaceAll('-', '')
    if (spelling === undefined) return this.texts.get(mask)
    const secret = this.secrets.find(one => spelledMask(one, spelling) === mask)
    return secret && withSpelling(secret.text, spelling)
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
  return [...formsOf(value), { text: path, isEmbedded: false, isOrdinaryPath: isOrdinaryPathOf(value, path) }]
    .filter(({ text }) => text !== `${path}/`)
    .map(form => ({ ...form, part: parts.get(form.text) ?? '.part' }))
}

const isWhole = (text: string, at: number, match: Secret & Spelled): boolean =>
  match.covered === match.text.length &&
  (match.isEmbedded || ((match.text.startsWith('/') || !followsWord(text, at)) && !isInWord(text[match.end])))

/** The mask says how the secret was escaped, so that a later process can restore the same bytes. */
const spelledMask = ({ label, text }: Secret, spelling: string): string =>
  maskOf(`${label}~${spelling}`, withSpelling(text, spelling))

function maskOf(name: string, text: string): string {
  // Failure words in the label are broken up, as in the masks that stored tokens and recordings have.
  const label = name.replace(/[^\w.~-]/g, '_').replace(FAILURE_WORDS, word => `${word[0]}-${word.slice(1)}`)
  const failure = FAILURE_WORD.exec(text.split(/[ /]/).at(-1)!) ?? []
  return `${text.startsWith('/') ? '/' : ''}[${[label, ...failure, ...idsIn(text)].join(':')}]`
}
