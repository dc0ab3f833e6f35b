/**
 * Keeps secrets out of the input that tokens and plan files store. A reference such as
 * `{{secret:source=environment&name=API_KEY}}` stands in place of the value, and a replay reads the value from that
 * source again. If a position in a file names the value, the reference also describes its row. The fields
 * of a reference and the order of `secretPartsOf` are part of the stored formats.
 */
import { isAbsolute, relative, resolve, sep } from 'node:path'
import { coded, type UnknownReason } from '../../../../checkers/verdict.ts'
import { isEnvFile, isExampleFile, isSecretName } from '../../../base/secrets/env-file.ts'
import { inJson, isOrdinaryPathOf, isRandom, secretPartsOf } from '../../../base/secrets/secret-forms.ts'
import {
  hasCredential,
  isLiteral,
  type KnownSecret,
  projectSecretsKnown,
  searchedSecrets,
} from '../../../base/secrets/secrets.ts'
import { literalPattern, wordPattern } from '../../../base/secrets/spellings.ts'
import { listed } from '../../../base/text/words.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { isPlainFile } from '../../../formats/read-text.ts'
import { addSecretsOfEnvFile } from '../env-files.ts'
import { repositoryOf } from '../project-files.ts'
import { noteFileRead } from './file-settings.ts'
import { withInputTexts } from './input-texts.ts'
import { haveOtherFields, isSameRow, leavesOutOthers, rowDigestOf } from './row-digest.ts'

const REFERENCES = /\{\{secret:(source=[^{}]*)\}\}/g
const FILE = 'file:'
const LOST = 'none'

const ENCODINGS: Readonly<Record<string, (text: string) => string>> = {
  plain: text => text,
  json: inJson,
  url: text => encodeURIComponent(Buffer.from(text).toString()),
  // Bytes are searched as Latin-1.
  utf8: text => Buffer.from(text).toString('latin1'),
  base64: text => Buffer.from(text).toString('base64'),
  hex: text => Buffer.from(text).toString('hex'),
}

/** The folder of each service's definition. A reference names a file by its path from there, as any clone has it. */
const folders = new Map<string, string>()

export const noteFolderOf = (workload: string, folder: string): void => void folders.set(workload, folder)

const folderOf = (workload: string): string => resolve(folders.get(workload) ?? '')

/** The path of a file from the folder of the definition, or else the kind of the source. */
export const sourceFrom = (workload: string, { source }: KnownSecret): string =>
  source.startsWith(FILE) ? FILE + relative(folderOf(workload), source.slice(FILE.length)).replaceAll(sep, '/') : source

const secretsNamed = (name: string, source: string): readonly KnownSecret[] =>
  projectSecretsKnown().filter(one => one.name === name && one.source === source)

const isPublic = ({ name, value }: KnownSecret, part: string): boolean =>
  isOrdinaryPathOf(value, part) && !isSecretName(name)

/** The secrets of this name and source whose rows have this digest. */
const withDigest = ({ name, source }: KnownSecret, digest: string): readonly KnownSecret[] =>
  secretsNamed(name, source).filter(({ row }) => isSameRow(row, digest))

/** `rows` counts the rows that have the digest, if there are several. */
function describeRow(secret: KnownSecret): Pick<Reference, 'row' | 'rows'> {
  const { name, source, row } = secret
  if (row === undefined || (!row.isListed && secretsNamed(name, source).length === 1)) return {}
  const digest = rowDigestOf(row)
  const { length } = withDigest(secret, digest)
  return { row: digest, ...(length > 1 && { rows: String(length) }) }
}

/** The references from which the operations of a replay have their values. */
const readReferences = new WeakMap<object, readonly Reference[]>()

/** Makes `withReferences` describe the rows of these operations as `stored` does, so that no copy is less outdated. */
export const keepRows = (operations: object, stored: unknown): void =>
  void readReferences.set(operations, referencesIn(stored))

function referenceTo(
  secret: KnownSecret,
  workload: string,
  part: number,
  encoding: string,
  earlier: readonly Reference[] = [],
): string {
  const alike = secretsNamed(secret.name, secret.source)
  const number = alike.indexOf(secret) + 1
  const kept = earlier.find(one => one.row !== undefined && secretOf(workload, one)?.value === secret.value)
  const { row, rows } = kept ?? describeRow(secret)
  const fields = new URLSearchParams({
    source: sourceFrom(workload, secret),
    name: secret.name,
    ...(number > 1 && { number: String(number) }),
    ...(part > 0 && { part: String(part) }),
    ...(encoding !== 'plain' && { encoding }),
    ...(row !== undefined && { row }),
    ...(rows !== undefined && { rows }),
  })
  return `{{secret:${String(fields)}}}`
}

/** @param operations any value that contains operations of the workload. It is returned itself if it has no secret */
export function withReferences<T>(workload: string, operations: T): T {
  // A generator may have a word of `.env` by coincidence. Its token must not depend on that file.
  const secrets = searchedSecrets().filter(({ value }) => !isLiteral(value) || hasCredential(value))
  if (secrets.length === 0) return operations
  const texts = new Set<string>()
  withInputTexts(operations, text => (texts.add(text), text))
  const all = [...texts].join('\n')
  const earlier = readReferences.get(operations as object)
  const found = new Map<string, { readonly reference: string; readonly pattern: string }>()
  for (const secret of secrets)
    for (const [index, part] of secretPartsOf(secret.value).entries())
      for (const [encoding, encode] of isPublic(secret, part) ? [] : Object.entries(ENCODINGS)) {
        const text = encode(part)
        if (found.has(text) || !all.includes(text)) continue
        const pattern = isRandom(part) ? literalPattern(text) : wordPattern(text)
        found.set(text, { reference: referenceTo(secret, workload, index, encoding, earlier), pattern })
      }
  if (found.size === 0) return operations
  const longestFirst = [...found].sort(([a], [b]) => b.length - a.length)
  const search = new RegExp(longestFirst.map(([, { pattern }]) => pattern).join('|'), 'g')
  return withInputTexts(operations, text => text.replace(search, value => found.get(value)!.reference))
}

/** Tells whether operations with references still have a credential, in an encoding that no reference can restore. */
export const holdsCredential = (operations: unknown): boolean =>
  hasCredential(withInputTexts(operations, text => text.replace(REFERENCES, '')))

/** For a token that must exist. A text that still has a credential becomes a reference that no replay can follow. */
export const withLostReferences = <T>(operations: T): T =>
  withInputTexts(operations, text => (hasCredential(text.replace(REFERENCES, '')) ? `{{secret:source=${LOST}}}` : text))

/**
 * Undoes `withReferences`. Call this after the workload has been defined.
 * @throws TrialError('config') if a value is not available
 */
export const withSecretValues = <T>(workload: string, operations: T): T =>
  withInputTexts(operations, text =>
    text.replace(REFERENCES, (_, fields: string) => valueOf(workload, referenceIn(fields))),
  )

type Reference = Readonly<Partial<Record<'source' | 'name' | 'number' | 'part' | 'encoding' | 'row' | 'rows', string>>>

const referenceIn = (fields: string): Reference => Object.fromEntries(new URLSearchParams(fields))

function referencesIn(operations: unknown): readonly Reference[] {
  const found = new Set<string>()
  withInputTexts(operations, text => text.replace(REFERENCES, (all, fields: string) => (found.add(fields), all)))
  return [...found].map(referenceIn)
}

/** What a version must understand to replay stored operations. */
export type ReferenceFormat = 'none' | 'plain' | 'rows'

export function referenceFormatOf(operations: unknown): ReferenceFormat {
  const references = referencesIn(operations)
  return references.length === 0 ? 'none' : references.some(({ row }) => row !== undefined) ? 'rows' : 'plain'
}

/** A replay of these stored operations must not pass if it has sent the value of another row than the failure did. */
export function whyOtherRows(workload: string, operations: unknown): UnknownReason | undefined {
  const described = referencesIn(operations).filter(({ row }) => row !== undefined)
  const why = (references: readonly Reference[], consequence: string): UnknownReason | undefined => {
    const places = [...new Set(references.map(({ name, source }) => `${name} in ${fileOf(source)}`))]
    if (places.length === 0) return undefined
    return coded('outdated-input', `the input names ${listed(places)} by position, and ${consequence}`)
  }
  return (
    why(
      described.filter(one => !isSameRow(secretOf(workload, one)?.row, one.row!)),
      'that row has changed, so it may not reach the bug',
    ) ??
    why(
      described.filter(one => mayBeOtherRow(secretOf(workload, one)!, one)),
      'only fields that may be secret tell that row from another, so it may not reach the bug. ' +
        'If the file has no secrets, list it in `harmless`, and run new trials',
    )
  )
}

/** The digest is the same, but a row that differs in what it leaves out may have taken the position. */
function mayBeOtherRow(secret: KnownSecret, { row, rows = '1' }: Reference): boolean {
  const alike = withDigest(secret, row!)
  const hasLostRow = alike.length < Number(rows)
  return (hasLostRow && leavesOutOthers(secret, row!)) || alike.some(other => haveOtherFields(secret, other))
}

const fileOf = (source = ''): string | undefined => (source.startsWith(FILE) ? source.slice(FILE.length) : undefined)

function secretOf(workload: string, { source = '', name = '', number = '1' }: Reference): KnownSecret | undefined {
  const file = fileOf(source)
  const own = secretsNamed(name, file === undefined ? source : FILE + readFile(file, folderOf(workload)))
  // CI has a variable in its environment that a laptop has in `.env`.
  const elsewhere = new Map(projectSecretsKnown().flatMap(one => (one.name === name ? [[one.value, one]] : [])))
  return (own.length === 0 && elsewhere.size === 1 ? [...elsewhere.values()] : own)[Number(number) - 1]
}

function valueOf(workload: string, reference: Reference): string {
  const { source = '', name = '', part = '0', encoding = 'plain' } = reference
  if (source === LOST)
    throw new TrialError(
      'config',
      'the input of this trial has a secret in an encoding to which a token cannot refer',
      'run the campaign again with its seed',
    )
  const secret = secretOf(workload, reference)
  const text = secret && secretPartsOf(secret.value)[Number(part)]
  if (text !== undefined && Object.hasOwn(ENCODINGS, encoding)) return ENCODINGS[encoding]!(text)
  const where = fileOf(source) ?? (source === 'environment' ? 'the environment' : 'the definition')
  throw new TrialError(
    'config',
    `the input of this trial has a secret, ${name} from ${where}, which is not available here`,
    source === 'environment' ? `set the variable ${name}` : `add ${name} to ${where}`,
  )
}

/**
 * Registers the secrets of a file that only the running service may have read. Anybody can write a token, so it reads
 * nothing outside the repository.
 * @returns the absolute path
 */
function readFile(file: string, folder: string): string {
  const path = resolve(folder, file)
  const below = relative(repositoryOf(folder), path)
  if (below.startsWith('..') || isAbsolute(below) || !isPlainFile(path) || isExampleFile(path)) return path
  if (isEnvFile(path)) addSecretsOfEnvFile(path)
  else noteFileRead(path)
  return path
}
