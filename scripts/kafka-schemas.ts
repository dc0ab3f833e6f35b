/**
 * Extracts Kafka's JSON schemas from its jars, which Maven fetches once, and prints their folder. It is the input of
 * `npm run generate:protocol`. It needs a JDK and Maven.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, renameSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { findKafka } from '../src/backend/kafka/jvm/kafka-install.ts'
import { PACKAGE } from '../src/base/package-folder.ts'

/** By module of Kafka: where its jar has the schemas. */
const MODULES = {
  clients: 'common/message',
  'group-coordinator': 'common/message',
  metadata: 'common/metadata',
  raft: 'common/message',
  'share-coordinator': 'common/message',
  storage: 'message',
  'transaction-coordinator': 'common/message',
}

const { jars, version, java } = findKafka({ note: console.error })
const folder = join(PACKAGE, 'node_modules/.cache/kafka-schemas')
rmSync(folder, { recursive: true, force: true })
mkdirSync(join(folder, 'records'), { recursive: true })
for (const [name, inJar] of Object.entries(MODULES)) {
  const jar = jars.find(path => basename(path) === `kafka-${name}-${version}.jar`)
  if (jar === undefined) throw new Error(`Kafka ${version} has no jar for ${name}`)
  execFileSync(join(dirname(java), 'jar'), ['xf', jar, inJar], { cwd: folder })
  renameSync(join(folder, inJar), join(folder, name === 'clients' ? 'messages' : `records/${name}`))
}
console.log(folder)
