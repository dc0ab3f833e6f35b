/**
 * Prepares Java, Kafka's jars and a class data sharing (CDS) archive, which halves the CPU time of a server's start.
 * The archive is created by starting one server and shutting it down cleanly, and is then cached.
 */
import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { cacheFolder } from '../../../base/files/cache-folder.ts'
import { JvmGroup, LOOPBACK } from './jvm-group.ts'
import { findKafka, type InstallOptions, type KafkaInstall } from './kafka-install.ts'
import { KafkaServer } from './kafka-server.ts'
import { reservePorts } from './reserve-ports.ts'

const MAX_START_MS = 180_000

/** @throws TrialError('usage') without Java, Maven or jars */
export async function openKafka(options: InstallOptions = {}): Promise<JvmGroup> {
  const group = await JvmGroup.open(findKafka(options))
  try {
    const archive = archiveOf(group.kafka)
    if (!existsSync(archive)) {
      options.note?.(`starting Kafka ${group.kafka.version} once, to make its later starts faster`)
      keep(await writeArchive(group), archive)
    }
    group.archive = archive
    return group
  } catch (error) {
    await group.close()
    throw error
  }
}

const hashOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12)

/** Returns the archive's path. Each Kafka installation has a folder, and the file name changes with its jars. */
function archiveOf({ jars, javaVersion }: KafkaInstall): string {
  const states = jars.map(jar => statSync(jar)).map(({ size, mtimeMs }) => [size, mtimeMs])
  return join(cacheFolder(), `classes-${hashOf(dirname(jars[0]!))}`, `${hashOf([javaVersion, jars, states])}.jsa`)
}

async function writeArchive(group: JvmGroup): Promise<string> {
  const [port, controllerPort] = await reservePorts(2)
  const server: KafkaServer = new KafkaServer(group, {
    settings: {
      'node.id': 1,
      'process.roles': 'broker,controller',
      listeners: `PLAINTEXT://${LOOPBACK}:${port},CONTROLLER://${LOOPBACK}:${controllerPort}`,
      'controller.quorum.voters': `1@${LOOPBACK}:${controllerPort}`,
    },
    onLine: line => line.includes('Kafka Server started') && server.signal('SIGTERM'),
  })
  const file = join(group.folder, 'classes.jsa')
  await server.format()
  server.start([`-XX:ArchiveClassesAtExit=${file}`])
  const watchdog = setTimeout(() => server.signal('SIGKILL'), MAX_START_MS)
  const { reason } = await server.ended
  clearTimeout(watchdog)
  if (reason !== 'exit code 143') rmSync(file, { force: true })
  await server.remove()
  return file
}

/** Copies the archive into the cache. Errors are ignored, since servers only start more slowly without it. */
function keep(written: string, archive: string): void {
  const draft = `${archive}-${process.pid}`
  try {
    mkdirSync(dirname(archive), { recursive: true })
    // Older archives are deleted, or each rebuild of a user's Kafka would leave 100 MB behind.
    for (const name of readdirSync(dirname(archive)))
      if (!name.startsWith(basename(archive))) rmSync(join(dirname(archive), name), { force: true })
    copyFileSync(written, draft)
    renameSync(draft, archive)
  } catch {
    if (existsSync(draft)) rmSync(draft)
  }
}
