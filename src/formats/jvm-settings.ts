/** Chooses the files, documents and keys of settings that count for a program of Spring Boot or Quarkus. */
import { posix } from 'node:path'
import { propertyAt, resolved } from './placeholders.ts'
import type { Property } from './settings-documents.ts'

type Document = readonly Property[]
/** Undefined: there is no such file. */
type DocumentsIn = (file: string) => readonly Document[] | undefined

/** A later one overrides an earlier one. */
const FOLDERS = ['src/main/resources', 'src/main/resources/config', '.', 'config']
const ENDINGS = ['.yaml', '.yml', '.properties']

const listAt = (properties: readonly Property[], key: string): readonly string[] => {
  const items = properties.filter(one => one.key.startsWith(`${key}[`)).map(({ value }) => value)
  return resolved(propertyAt(properties, key)?.value ?? items.join(), properties)
    .split(',')
    .map(word => word.trim())
    .filter(Boolean)
}

/** An expression such as `prod & !(eu | us)`. Spring demands parentheses where `&` and `|` meet. */
function holds(expression: string, active: readonly string[]): boolean {
  const tokens = expression.match(/[()&|!]|[^\s()&|!]+/g) ?? []
  const operand = (): boolean => {
    const token = tokens.shift()
    return token === '!' ? !operand() : token === '(' ? sequence() : active.includes(token ?? '')
  }
  const sequence = (): boolean => {
    let value = operand()
    for (let sign; (sign = tokens.shift()) === '&' || sign === '|';)
      value = sign === '&' ? operand() && value : operand() || value
    return value
  }
  return sequence()
}

/** `spring.profiles` is its name before Spring Boot 2.4. */
const conditionsOf = (document: Document): readonly string[] =>
  ['spring.config.activate.on-profile', 'spring.profiles'].flatMap(key => listAt(document, key))

/** Quarkus writes `%prod.key` or `%dev,test.key`. */
const profilesOfKey = (key: string): readonly string[] =>
  key.startsWith('%') ? key.slice(1, key.indexOf('.')).split(',') : []

export class JvmSettings {
  /** All files that were read. */
  readonly files = new Set<string>()
  private readonly documentsIn: DocumentsIn
  private readonly folder: string
  private readonly isQuarkus: boolean

  constructor(documentsIn: DocumentsIn, folder: string, isQuarkus: boolean) {
    this.documentsIn = documentsIn
    this.folder = folder
    this.isQuarkus = isQuarkus
  }

  /** The profiles that the settings themselves activate. */
  get namedProfiles(): readonly string[] {
    const base = this.propertiesFor([], false)
    const keys = this.isQuarkus ? ['quarkus.profile'] : ['spring.profiles.active', 'spring.profiles.default']
    return keys.map(key => listAt(base, key)).find(names => names.length > 0) ?? []
  }

  /**
   * @returns those that count most first, followed by those that they override
   * @throws TrialError('input') with file and line, if the program would refuse one of its files
   */
  properties(profiles = this.namedProfiles): readonly Property[] {
    const base = this.propertiesFor([], false)
    // A packaged program of Quarkus runs with the profile `prod`.
    const named = profiles.length > 0 ? profiles : [this.isQuarkus ? 'prod' : 'default']
    const active = new Set<string>()
    const activate = (name: string): void => {
      if (active.has(name)) return
      active.add(name)
      for (const member of listAt(base, `spring.profiles.group.${name}`)) activate(member)
    }
    for (const name of [...listAt(base, 'spring.profiles.include'), ...named]) activate(name)
    return this.propertiesFor([...active], true)
  }

  private propertiesFor(active: readonly string[], withConditions: boolean): readonly Property[] {
    const counts = (document: Document): boolean => {
      const conditions = conditionsOf(document)
      if (propertyAt(document, 'spring.config.activate.on-cloud-platform') !== undefined) return false
      return conditions.length === 0 || (withConditions && conditions.some(one => holds(one, active)))
    }
    const suffixes = ['', ...active.map(profile => `-${profile}`)]
    const names = ['bootstrap', 'application'].flatMap(name => suffixes.map(suffix => name + suffix))
    const files = names.flatMap(name =>
      FOLDERS.flatMap(folder => ENDINGS.map(ending => posix.join(this.folder, folder, name + ending))),
    )
    const seen = new Set<string>()
    const load = (file: string): readonly Document[] => {
      const documents = seen.has(file) ? undefined : this.documentsIn(file)
      if (documents === undefined) return []
      seen.add(file)
      this.files.add(file)
      return documents.filter(counts).flatMap(document => [document, ...this.importsOf(document, file).flatMap(load)])
    }
    return files
      .flatMap(load)
      .toReversed()
      .flatMap(document => [
        ...active
          .toReversed()
          .flatMap(profile =>
            document
              .filter(({ key }) => profilesOfKey(key).includes(profile))
              .map(one => ({ ...one, key: one.key.slice(one.key.indexOf('.') + 1) })),
          ),
        ...document.filter(({ key }) => !key.startsWith('%')),
      ])
  }

  private importsOf(document: Document, file: string): readonly string[] {
    return listAt(document, 'spring.config.import').map(location => {
      const [path = '', kind] = location.split(':').reverse()
      if (kind === 'classpath') return posix.join(this.folder, FOLDERS[0]!, path)
      return posix.join(kind === 'file' ? this.folder : posix.dirname(file), path)
    })
  }
}
