/** Finds Java and the jars of Apache Kafka: those of a distribution or build of the user's, or those from Maven. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { cacheFolder } from '../../../base/files/cache-folder.ts'
import { TrialError } from '../../../base/trial-error.ts'

/** The release that the simulation follows. */
export const KAFKA_VERSION = '4.3.1'
const MIN_JAVA = 17
const CORE_JAR = /^kafka_2\.\d+-(\d+\.\d+\.\d+.*?)\.jar$/
const NOT_FOR_SERVERS = /-(?:test|test-sources|sources|javadoc|scaladoc)\.jar$/

export interface KafkaInstall {
  readonly version: string
  readonly jars: readonly string[]
  readonly java: string
  /** What `java -version` prints. */
  readonly javaVersion: string
}

export interface InstallOptions {
  /** The path of a distribution, a built checkout or a folder of jars. Without it, Maven fetches `version`. */
  readonly home?: string | undefined
  readonly version?: string
  /** Called with a progress message before a slow step. */
  readonly note?: ((text: string) => void) | undefined
}

/** @throws TrialError('usage') without Java or Maven, or if `home` holds no Kafka */
export function findKafka({ home, version = KAFKA_VERSION, note }: InstallOptions = {}): KafkaInstall {
  const own = home === undefined ? undefined : jarsOfHome(resolve(home))
  const java = findJava()
  const jars = own ?? jarsIn(fetchJars(version, note))
  return { ...java, jars, version: versionOf(jars)! }
}

function findJava(): Pick<KafkaInstall, 'java' | 'javaVersion'> {
  const home = process.env['JAVA_HOME']
  const java = home ? join(home, 'bin', 'java') : 'java'
  const { status, stderr } = spawnSync(java, ['-version'], { encoding: 'utf8' })
  const hint = `install a JDK ${MIN_JAVA} or newer, and put its java on PATH or set JAVA_HOME`
  if (status !== 0) throw new TrialError('usage', `real Kafka needs a JDK, but '${java}' does not run`, hint)
  const [javaVersion = '', major] = /^.* version "(?:1\.)?(\d+).*$/m.exec(stderr) ?? []
  if (Number(major) < MIN_JAVA) throw new TrialError('usage', `Kafka does not run on Java ${major}`, hint)
  return { java, javaVersion }
}

const entriesOf = (folder: string): string[] =>
  statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(folder).sort() : []

const jarsIn = (folder: string): string[] =>
  entriesOf(folder)
    .filter(name => name.endsWith('.jar') && !NOT_FOR_SERVERS.test(name))
    .map(name => join(folder, name))

const versionsOf = (jars: readonly string[]): string[] => jars.flatMap(jar => CORE_JAR.exec(basename(jar))?.[1] ?? [])
const versionOf = (jars: readonly string[]): string | undefined => versionsOf(jars)[0]

/** Looks where `bin/kafka-run-class.sh` does. */
function jarsOfHome(home: string): string[] {
  const build = join(home, 'core', 'build')
  const ofBuild = (): string[] => [
    ...[join(build, 'libs'), join(home, 'clients', 'build', 'libs')].flatMap(jarsIn),
    ...entriesOf(build).flatMap(name => (name.startsWith('dependant-libs') ? jarsIn(join(build, name)) : [])),
  ]
  const isFolder = entriesOf(home).length > 0
  const jars = isFolder ? [jarsIn(join(home, 'libs')), ofBuild(), jarsIn(home)].find(versionOf) : undefined
  if (jars === undefined)
    throw new TrialError(
      'usage',
      existsSync(home) ? `${home} holds no jars of Kafka` : `there is no folder ${home}`,
      '--kafka-home takes an unpacked distribution, or a checkout after `./gradlew jar`',
    )
  const versions = [...new Set(versionsOf(jars))]
  if (versions.length > 1)
    throw new TrialError(
      'usage',
      `${home} holds the jars of several versions of Kafka: ${versions.join(', ')}`,
      'in a checkout, run `./gradlew clean jar`',
    )
  return jars
}

const pomOf = (version: string): string => `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>kafka-trial</groupId><artifactId>jars</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${version}</version>
    </dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
`

/** Downloads into a temporary folder and renames it, so an interrupted or concurrent run leaves no partial cache. */
function fetchJars(version: string, note: InstallOptions['note']): string {
  const folder = join(cacheFolder(), `kafka-${version}`)
  if (versionOf(jarsIn(folder)) !== undefined) return folder
  note?.(`fetching the jars of Kafka ${version} through Maven into ${folder}`)
  const draft = makeDraft(folder)
  try {
    writeFileSync(join(draft, 'pom.xml'), pomOf(version))
    const args = ['--quiet', '--batch-mode', 'dependency:copy-dependencies', '-DoutputDirectory=jars']
    const { status, error, stdout } = spawnSync('mvn', args, { cwd: draft, encoding: 'utf8' })
    const other = 'or name a distribution of Kafka with --kafka-home'
    if (error !== undefined)
      throw new TrialError('usage', 'fetching Kafka needs Maven, but mvn does not run', `install Maven, ${other}`)
    if (status !== 0)
      throw new TrialError(
        'usage',
        `Maven could not fetch Kafka ${version}: ${/\[ERROR\] *(.+)/.exec(stdout)?.[1]?.slice(0, 300) ?? 'it failed'}`,
        `check your connection and Maven's settings, ${other}`,
      )
    if (versionOf(jarsIn(folder)) !== undefined) return folder
    rmSync(folder, { recursive: true, force: true })
    renameSync(join(draft, 'jars'), folder)
    return folder
  } finally {
    rmSync(draft, { recursive: true, force: true })
  }
}

function makeDraft(folder: string): string {
  try {
    mkdirSync(cacheFolder(), { recursive: true })
    return mkdtempSync(`${folder}-`)
  } catch {
    throw new TrialError(
      'output',
      `the folder ${folder} could not be created`,
      'set XDG_CACHE_HOME to a writable folder',
    )
  }
}
