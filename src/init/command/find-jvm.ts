/**
 * Finds the Java and Kotlin programs of Maven and Gradle projects for `trial init`. For each it works out the build
 * command, and the `java` command that starts the jars or classes which are already built.
 */
import { readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { CONSUMER_APIS } from '../project/kafka-clients.ts'
import { ProgramCode, sourceOf } from '../parsers/code/program-code.ts'
import { annotationOf } from '../parsers/code/syntax.ts'
import { manifestOf } from '../../backend/processes/jar-manifest.ts'
import { JVM_BUILD_FILES, jvmBuildOf } from '../parsers/jvm-builds.ts'
import type { Project } from '../project/project.ts'
import { nameOf } from '../project/survey.ts'
import {
  type BuildCommand,
  type Checkout,
  exists,
  filesIn,
  folderOf,
  type FoundCommand,
  listed,
  upFrom,
  wayFrom,
} from './found-command.ts'

const SOURCE = /\.(?:java|kt)$/

/** A bean that is a function counts as a consumer too, because Spring Cloud Stream binds it to a topic. */
function isConsumer(project: Project, files: readonly string[]): boolean {
  const { sources } = new ProgramCode(project, files)
  const isFunctional = sources.some(
    ({ functions, genericTypes }) =>
      functions.some(one => annotationOf(one, 'Bean')) &&
      genericTypes.some(({ name }) => name === 'Consumer' || name === 'Function'),
  )
  return (
    isFunctional ||
    sources.some(({ names }) =>
      [...names.keys()].some(name => CONSUMER_APIS.jvm.includes(name) || name.includes('MessageListenerContainer')),
    )
  )
}

const importsKafka = (project: Project, file: string): boolean =>
  project.text(file)?.includes('kafka') === true && new ProgramCode(project, [file]).imports(/kafka/)

const mainIn = (project: Project, file: string) =>
  project.text(file)?.includes('main')
    ? sourceOf(project, file).functions.find(({ name }) => name === 'main')
    : undefined

/** @throws TrialError('input') if Maven would refuse the `pom.xml` of a program with a Kafka client */
export function findJvmPrograms(checkout: Checkout, needsClient: boolean): readonly FoundCommand[] {
  const { project } = checkout
  const builds = project.files.filter(file => JVM_BUILD_FILES.includes(posix.basename(file)))
  const modules = [...new Set(builds.map(folderOf))]
  const sourcesOf = (folder: string) => filesIn(project, posix.join(folder, 'src'), SOURCE)
  const buildsOf = (folders: readonly string[]) =>
    builds.filter(file => folders.includes(folderOf(file))).map(file => jvmBuildOf(project, file))
  const usesOf = (folders: readonly string[]) => buildsOf(folders).flatMap(({ uses }) => uses)
  const mainsOf = (files: readonly string[]) => files.filter(file => mainIn(project, file))
  const libraries = modules.filter(folder => folder !== '' && mainsOf(sourcesOf(folder)).length === 0)
  return modules.flatMap(folder => {
    const own = sourcesOf(folder)
    const used = libraries.filter(one => {
      const names = [posix.basename(one), ...buildsOf([one]).flatMap(({ name }) => name || [])]
      return usesOf([folder]).some(use => names.some(name => use.includes(name)))
    })
    const manifest = usesOf([...upFrom(folder).toReversed(), ...used]).join('\n')
    const files = [...new Set([...own, ...used.flatMap(sourcesOf)])]
    const hasClient = manifest.includes('kafka') || own.some(file => importsKafka(project, file))
    if (own.length === 0 || (needsClient && !hasClient)) return []
    for (const { error } of buildsOf([folder])) if (error !== undefined && hasClient) throw error
    const mains = mainsOf(own)
    const [boot] = mains.filter(file =>
      new ProgramCode(project, [file]).mentions('SpringApplication', 'SpringApplicationBuilder', 'runApplication'),
    )
    const starts = boot ? [boot] : mains.length === 0 && manifest.includes('quarkus') ? [own[0]!] : mains
    return starts.map((main): FoundCommand => {
      const reached = starts.length > 1 ? reachedFrom(checkout, main, files) : files
      const started = startOf(checkout, folder, mainClassOf(checkout, main), mains.length <= 1)
      const name = starts.length > 1 ? posix.parse(main).name : posix.basename(join(checkout.root, folder))
      return {
        name: nameOf(name, ''),
        language: 'jvm',
        folder,
        main,
        files: reached,
        manifest,
        command: ['java', ...(started ?? [])],
        build: buildOf(checkout, folder, manifest),
        isBuilt: started !== undefined,
        jarWithoutLibraries: started === undefined ? jarsOf(checkout, folder)[0] : undefined,
        isConsumer: isConsumer(project, reached),
        project,
      }
    })
  })
}

/** Finds the files that `main` uses by the class names mentioned, since classes of one package need no import. */
function reachedFrom({ project }: Checkout, main: string, files: readonly string[]): readonly string[] {
  const reached = new Set([main])
  for (const file of reached) {
    // A string may name a class, too, as in the settings of a deserializer.
    const words = new Set(new ProgramCode(project, [file]).words.flatMap(word => word.split('.')))
    for (const other of files) if (words.has(posix.parse(other).name)) reached.add(other)
  }
  return [...reached]
}

function mainClassOf({ project }: Checkout, main: string): string {
  const { name } = posix.parse(main)
  const className = mainIn(project, main)?.isMethod === false ? fileClassOf(name, project.text(main) ?? '') : name
  return [sourceOf(project, main).package ?? [], className].flat().join('.')
}

/** The class of the top-level functions in a file of Kotlin (PackagePartClassUtils). */
function fileClassOf(fileName: string, text: string): string {
  const chosen = /^\s*@file:\s*(?:kotlin\.jvm\.)?JvmName\(\s*(?:name\s*=\s*)?"([^"]+)"/m.exec(text)?.[1]
  const name = fileName.replace(/[^\p{L}\d]/gu, '_').replace(/^\d/, '_$&')
  return chosen ?? `${name.replace(/^[a-z]/, first => first.toUpperCase())}Kt`
}

const jarsOf = (checkout: Checkout, folder: string): readonly string[] =>
  ['target', 'build/libs', 'build']
    .flatMap(output => listed(checkout, posix.join(folder, output)))
    .filter(file => /(?<!-sources|-javadoc|-tests)\.jar$/.test(file))

/** In a start script of Gradle, the main class is the argument after the class path. */
const SCRIPT_MAIN_CLASS = /-classpath \S*CLASSPATH\S*[\s\\]+([\p{L}\w.$]+)/u

function bytesOf({ root }: Checkout, ...path: readonly string[]): Buffer {
  const file = join(root, ...path)
  return statSync(file, { throwIfNoEntry: false })?.isFile() ? readFileSync(file) : Buffer.alloc(0)
}

/**
 * Returns the arguments of `java`, or undefined if the program has not been built with its dependencies.
 * @param isOnly the module has no other program, so any class that the build names and contains starts this one
 */
function startOf(
  checkout: Checkout,
  folder: string,
  mainClass: string,
  isOnly: boolean,
): readonly string[] | undefined {
  const startsProgram = (named: string | undefined, jars: readonly string[]): boolean =>
    named === mainClass ||
    (isOnly &&
      named !== undefined &&
      jars.some(jar => bytesOf(checkout, folder, jar).includes(`${named.replaceAll('.', '/')}.class`)))
  const inside = (path: string) => listed(checkout, posix.join(folder, path)).map(one => wayFrom(folder, one))
  const quarkus = ['target', 'build'].map(one => `${one}/quarkus-app/quarkus-run.jar`)
  const runner = quarkus.find(jar => exists(checkout, folder, jar))
  if (runner !== undefined) return ['-jar', runner]
  for (const jar of jarsOf(checkout, folder).map(path => wayFrom(folder, path))) {
    // A jar can be searched without unpacking it, because a zip file stores its entry names as plain text.
    const bytes = bytesOf(checkout, folder, jar)
    if (bytes.includes('BOOT-INF/')) return ['-jar', jar]
    const manifest = manifestOf(bytes)
    const hasClient = bytes.includes('org/apache/kafka/clients/')
    const classPath = manifest.get('class-path')?.split(/ +/) ?? []
    const isThere = (path: string) => exists(checkout, folder, posix.join(posix.dirname(jar), path))
    const hasLibraries = classPath.some(path => path.includes('kafka')) && classPath.every(isThere)
    if ((hasClient || hasLibraries) && startsProgram(manifest.get('main-class'), [jar])) return ['-jar', jar]
    if (hasClient) return ['-cp', jar, mainClass]
  }
  const installed = inside('build/install').map(one => `${one}/lib`)
  const libraries = ['target/dependency', 'target/lib', 'target/libs', ...installed].find(one =>
    inside(one).some(file => file.includes('kafka')),
  )
  if (libraries === undefined) return undefined
  if (!installed.includes(libraries)) return ['-cp', `target/classes:${libraries}/*`, mainClass]
  const named = inside(posix.join(libraries, '../bin'))
    .map(script => SCRIPT_MAIN_CLASS.exec(bytesOf(checkout, folder, script).toString())?.[1])
    .find(one => startsProgram(one, inside(libraries)))
  return ['-cp', `${libraries}/*`, named ?? mainClass]
}

function buildOf(checkout: Checkout, folder: string, manifest: string): BuildCommand {
  const has = (name: string) => (at: string) => exists(checkout, at, name)
  if (has('pom.xml')(folder)) {
    const top = upFrom(folder).findLast(at => jvmBuildOf(checkout.project, posix.join(at, 'pom.xml')).hasModules)
    const tool = has('mvnw')(top ?? folder) ? './mvnw' : 'mvn'
    const isWhole = /maven-shade-plugin|jar-with-dependencies|quarkus|spring-boot-starter-parent[^]*boot-maven-plugin/
    const goals = isWhole.test(manifest) ? 'package' : 'package dependency:copy-dependencies -DincludeScope=runtime'
    return { tool: 'maven', command: `${tool} -DskipTests ${goals}`, folder: top ?? folder }
  }
  const top = upFrom(folder).find(has('gradlew'))
  const task = /springframework\.boot|spring\.boot|quarkus/.test(manifest)
    ? 'assemble'
    : /shadow/i.test(manifest)
      ? 'shadowJar'
      : 'installDist'
  return { tool: 'gradle', command: `${top === undefined ? 'gradle' : './gradlew'} ${task}`, folder: top ?? folder }
}
