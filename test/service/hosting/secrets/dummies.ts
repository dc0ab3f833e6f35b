/** Makes projects with dummy secrets, which all begin with `DUMMY`, and finds these in output. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync, inflateRawSync, inflateSync } from 'node:zlib'
import { emptyFolder } from '../../../cli/run-cli.ts'

const ROOT = join(import.meta.dirname, '../../../..')
/** `init` writes a `command` for this client. KafkaJS is installed under its name, so that no add-on is needed. */
export const CLIENT = '@confluentinc/kafka-javascript'

export function project(files: Readonly<Record<string, string>>): string {
  const cwd = emptyFolder()
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), text)
  }
  const links = {
    'kafka-trial': '.',
    [CLIENT]: 'node_modules/kafkajs',
    kafkajs: 'node_modules/kafkajs',
    ioredis: 'node_modules/ioredis',
    'fast-check': 'node_modules/fast-check',
  }
  for (const [name, target] of Object.entries(links)) {
    mkdirSync(dirname(join(cwd, 'node_modules', name)), { recursive: true })
    symlinkSync(join(ROOT, target), join(cwd, 'node_modules', name))
  }
  return cwd
}

/** Also those within gzip, deflate and base64, in any nesting. */
export function dummiesIn(content: Buffer | string, depth = 4): readonly string[] {
  const text = content.toString('latin1')
  // Host names are in lower case. A warning has the plain word.
  const found = text.match(/DUMMY\w*|dummy[^\s]+/g) ?? []
  if (depth === 0) return found
  const unpacked = [gunzipSync, inflateSync, inflateRawSync].flatMap(unpack => {
    try {
      return [unpack(content)]
    } catch {
      return []
    }
  })
  const decoded = [...new Set(text.match(/[\w+/-]{16,}/g))].map(word =>
    Buffer.from(word.replace(/^[rt]\d+-/, ''), 'base64'),
  )
  return [...new Set([...found, ...[...unpacked, ...decoded].flatMap(inner => dummiesIn(inner, depth - 1))])]
}
