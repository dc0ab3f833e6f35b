/**
 * Reads the name, dependencies, plugins and Java version of a module from its Maven or Gradle build file. `trial init`
 * uses them to recognise Kafka clients, frameworks and database drivers.
 */
import { posix } from 'node:path'
import { parseXml, XmlElement, XmlError } from '@rgrove/parse-xml'
import type { TrialError } from '../../base/trial-error.ts'
import { LimitError } from '../../base/files/input-limits.ts'
import { errorAt } from '../../formats/places.ts'
import { withPlainLines } from '../../formats/read-text.ts'
import type { Project } from '../project/project.ts'
import { tokensOf } from './code/tokens.ts'
import { unlessRefused } from './refused.ts'
import { flattened } from '../../formats/settings-documents.ts'
import { tomlIn } from './settings-files.ts'

export interface JvmBuild {
  /** The name by which other modules depend on this module. */
  readonly name: string
  /** For Maven, the parent, plugins and non-test dependencies. For Gradle, the lines of the build script. */
  readonly uses: readonly string[]
  readonly hasModules: boolean
  /** The major version, such as `21`. */
  readonly javaVersion: string | undefined
  /** Why Maven would refuse the file. */
  readonly error?: TrialError
}

export const JVM_BUILD_FILES = ['pom.xml', 'build.gradle', 'build.gradle.kts']

const read = new WeakMap<Project, Map<string, JvmBuild>>()

export function jvmBuildOf(project: Project, file: string): JvmBuild {
  if (!read.has(project)) read.set(project, new Map())
  const known = read.get(project)!
  const text = withPlainLines(project.text(file) ?? '')
  if (!known.has(file)) known.set(file, file.endsWith('.xml') ? pomIn(file, text) : gradleIn(project, file, text))
  return known.get(file)!
}

/** @param folders the folder of a module and the folders above it, the nearest first */
export const javaVersionOf = (project: Project, folders: readonly string[]): string | undefined =>
  folders
    .flatMap(folder => JVM_BUILD_FILES.map(name => jvmBuildOf(project, posix.join(folder, name)).javaVersion))
    .find(Boolean)

/** `1.8` and `VERSION_1_8` give `8`. */
const majorOf = (version = ''): string | undefined => /^(?:VERSION_)?(?:1[._])?(\d+)/.exec(version)?.[1]

const elementsOf = (element: XmlElement): readonly XmlElement[] =>
  element.children.filter(one => one instanceof XmlElement)

const textIn = (element: XmlElement, name: string): string =>
  elementsOf(element)
    .find(one => one.name === name)
    ?.text.trim() ?? ''

function usesOf(element: XmlElement, isManaged = false): readonly string[] {
  const scope = textIn(element, 'scope')
  const isUsed =
    ['parent', 'dependency', 'plugin'].includes(element.name) && (isManaged ? scope === 'import' : scope !== 'test')
  return [
    ...(isUsed ? [`${textIn(element, 'groupId')}:${textIn(element, 'artifactId')}`] : []),
    ...(element.name === 'descriptorRef' ? [element.text.trim()] : []),
    ...elementsOf(element).flatMap(inner => usesOf(inner, isManaged || element.name === 'dependencyManagement')),
  ]
}

function pomIn(file: string, text: string): JvmBuild {
  let root: XmlElement
  try {
    // Unknown entities are allowed, because Maven also accepts HTML entities.
    root = parseXml(text.trimStart(), { ignoreUndefinedEntities: true }).root!
  } catch (error) {
    if (!(error instanceof XmlError || error instanceof RangeError)) throw error
    const refusal =
      error instanceof XmlError
        ? errorAt({ file, line: error.line }, 'this is not valid XML', 'check this line')
        : new LimitError('depth', file)
    return { name: '', uses: [], hasModules: false, javaVersion: undefined, error: refusal }
  }
  const all = [root]
  for (const element of all) all.push(...elementsOf(element))
  const versions = ['java.version', 'maven.compiler.release', 'maven.compiler.target', 'release']
  return {
    name: textIn(root, 'artifactId'),
    uses: usesOf(root),
    hasModules: all.some(({ name }) => name === 'module'),
    javaVersion: all.map(one => (versions.includes(one.name) ? majorOf(one.text.trim()) : undefined)).find(Boolean),
  }
}

/** A Gradle build file is a program, so it is only scanned for tokens, and not evaluated. */
function gradleIn(project: Project, file: string, text: string): JvmBuild {
  const tokens = tokensOf(text).filter(({ is }) => is !== 'comment')
  const lines: string[] = []
  for (const token of tokens) lines.push((token.startsLine ? '' : (lines.pop() ?? '')) + token.text)
  const code = lines.filter(line => !line.startsWith('test'))
  const versions = tokens.filter((_, at) =>
    ['JavaLanguageVersion', 'JavaVersion', 'jvmToolchain'].some(name =>
      tokens.slice(Math.max(0, at - 4), at).some(one => one.text === name),
    ),
  )
  return {
    name: posix.basename(posix.dirname(file)),
    uses: [...code, ...fromCatalog(project, code)],
    hasModules: false,
    javaVersion: versions.map(token => majorOf(token.text)).find(Boolean),
  }
}

/** Resolves names such as `libs.spring.kafka` through Gradle's version catalog. */
function fromCatalog(project: Project, code: readonly string[]): readonly string[] {
  return project.files
    .filter(file => posix.basename(file) === 'libs.versions.toml')
    .flatMap(file => {
      const catalog = unlessRefused(() => tomlIn(file, project.text(file) ?? '')) ?? {}
      return Object.entries({ 'libs.': catalog['libraries'], 'libs.plugins.': catalog['plugins'] }).flatMap(
        ([prefix, entries]) =>
          Object.entries(entries ?? {})
            .filter(([alias]) =>
              code.some(line => line.includes(prefix + alias.replaceAll('-', '.').replaceAll('_', '.'))),
            )
            .map(([, entry]) =>
              flattened(entry)
                .map(([, value]) => value)
                .join(':'),
            ),
      )
    })
}
