/** Finds the programs of Maven and Gradle projects, and what their builds have left to start. */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { nameOf } from '../survey.ts'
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
import { codeIn, codeOf } from './source-text.ts'

const BUILD_FILE = /(?:^|\/)(?:pom\.xml|build\.gradle(?:\.kts)?)$/
const SOURCE = /\.(?:java|kt)$/
const MAIN = /\bvoid\s+main\s*\(|\bfun\s+main\s*\(/
const CONSUMES =
  /@Kafka(?:Listener|Handler)|@StreamListener|@Incoming|\bKafkaConsumer\b|StreamsBuilder|\bKStream<|KafkaReceiver|MessageListenerContainer|@Bean[^;{]*\b(?:Consumer|Function)</

export function findJvmPrograms(checkout: Checkout): readonly FoundCommand[] {
  const { project } = checkout
  const builds = project.files.filter(file => BUILD_FILE.test(file))
  const modules = [...new Set(builds.map(folderOf))]
  const sourcesOf = (folder: string) => filesIn(project, posix.join(folder, 'src'), SOURCE)
  const buildsOf = (folders: readonly string[]) => builds.filter(file => folders.includes(folderOf(file)))
  const mainsOf = (files: readonly string[]) => files.filter(file => MAIN.test(project.text(file) ?? ''))
  const libraries = modules.filter(folder => folder !== '' && mainsOf(sourcesOf(folder)).length === 0)
  return modules.flatMap(folder => {
    const own = sourcesOf(folder)
    const buildText = (files: readonly string[]) => files.map(file => project.text(file)).join('\n')
    const used = libraries.filter(one => buildText(buildsOf([folder])).includes(posix.basename(one)))
    const manifest = buildText(buildsOf([...upFrom(folder), ...used])).replace(/<!--[^]*?-->/g, '')
    const files = [...new Set([...own, ...used.flatMap(sourcesOf)])]
    if (own.length === 0 || !/kafka/i.test(manifest + codeIn(project, own))) return []
    const mains = mainsOf(own)
    const [boot] = mains.filter(file => /SpringApplication|runApplication/.test(project.text(file)!))
    const starts = boot ? [boot] : mains.length === 0 && manifest.includes('quarkus') ? [own[0]!] : mains
    return starts.map((main): FoundCommand => {
      const reached = starts.length > 1 ? reachedFrom(checkout, main, files) : files
      const started = startOf(checkout, folder, mainClassOf(checkout, main))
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
        isConsumer: CONSUMES.test(codeIn(project, reached)),
        project,
      }
    })
  })
}

/** Classes of one package need no import, so it goes by the names that the code mentions. */
function reachedFrom({ project }: Checkout, main: string, files: readonly string[]): readonly string[] {
  const reached = new Set([main])
  for (const file of reached) {
    const words = new Set(codeOf(project, file).match(/\b[A-Z]\w+/g))
    for (const other of files) if (words.has(posix.parse(other).name)) reached.add(other)
  }
  return [...reached]
}

function mainClassOf({ project }: Checkout, main: string): string {
  const code = codeOf(project, main)
  const name = posix.parse(main).name + (/^fun\s+main/m.test(code) ? 'Kt' : '')
  return [/^\s*package\s+([\w.]+)/m.exec(code)?.[1] ?? [], name].flat().join('.')
}

/** The arguments of `java`; undefined if nothing that is built has the program with its dependencies. */
function startOf(checkout: Checkout, folder: string, mainClass: string): readonly string[] | undefined {
  const inside = (path: string) => listed(checkout, posix.join(folder, path)).map(one => wayFrom(folder, one))
  const quarkus = ['target', 'build'].map(one => `${one}/quarkus-app/quarkus-run.jar`)
  const runner = quarkus.find(jar => exists(checkout, folder, jar))
  if (runner !== undefined) return ['-jar', runner]
  const jars = ['target', 'build/libs'].flatMap(inside).filter(file => /(?<!-sources|-javadoc|-tests)\.jar$/.test(file))
  for (const jar of jars) {
    // A zip file has the names of its entries as plain text.
    const bytes = readFileSync(join(checkout.root, folder, jar))
    if (bytes.includes('BOOT-INF/')) return ['-jar', jar]
    if (bytes.includes('org/apache/kafka/clients/')) return ['-cp', jar, mainClass]
  }
  const installed = inside('build/install').map(one => `${one}/lib`)
  const libraries = ['target/dependency', 'target/lib', 'target/libs', ...installed].find(one =>
    inside(one).some(file => file.includes('kafka')),
  )
  if (libraries === undefined) return undefined
  return ['-cp', installed.includes(libraries) ? `${libraries}/*` : `target/classes:${libraries}/*`, mainClass]
}

function buildOf(checkout: Checkout, folder: string, manifest: string): BuildCommand {
  const has = (name: string) => (at: string) => exists(checkout, at, name)
  if (has('pom.xml')(folder)) {
    const top = upFrom(folder).findLast(at => checkout.project.text(posix.join(at, 'pom.xml'))?.includes('<module>'))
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
