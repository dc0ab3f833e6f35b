/**
 * Tests what `trial confirm` and `--backend kafka` do before any JVM starts. `npm run test:e2e -- kafka` tests the
 * rest.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { findKafka } from '../../src/backend/kafka/jvm/kafka-install.ts'
import { LONG } from '../long.ts'
import { emptyFolder, removeFolders, trials } from './run-cli.ts'

afterAll(removeFolders)
afterEach(() => void vi.unstubAllEnvs())

const corpus = (name: string): string => resolve(`test/corpus/${name}.trial.json`)

/** A JAVA_HOME whose `java` only tells its version. */
function javaOf(version: string): string {
  const home = emptyFolder()
  mkdirSync(join(home, 'bin'))
  writeFileSync(join(home, 'bin/java'), `#!/bin/sh\necho 'openjdk version "${version}"' >&2\n`, { mode: 0o755 })
  return home
}

function homeWith(...files: string[]): string {
  const home = emptyFolder()
  for (const file of files) {
    mkdirSync(join(home, file, '..'), { recursive: true })
    writeFileSync(join(home, file), '')
  }
  return home
}

it('finds the jars of a distribution and of a build', () => {
  vi.stubEnv('JAVA_HOME', javaOf('21.0.2'))
  const distribution = homeWith('libs/kafka_2.13-4.3.1.jar', 'libs/kafka-clients-4.3.1.jar')
  expect(findKafka({ home: distribution })).toMatchObject({ version: '4.3.1', jars: { length: 2 } })
  const build = homeWith(
    'core/build/libs/kafka_2.13-4.4.0-SNAPSHOT.jar',
    'core/build/libs/kafka_2.13-4.4.0-SNAPSHOT-test.jar',
    'core/build/dependant-libs-2.13.18/kafka-raft-4.4.0-SNAPSHOT.jar',
    'clients/build/libs/kafka-clients-4.4.0-SNAPSHOT.jar',
  )
  expect(findKafka({ home: build })).toMatchObject({ version: '4.4.0-SNAPSHOT', jars: { length: 3 } })
})

it('asks for what is missing, by name', () => {
  const home = homeWith('libs/kafka_2.13-4.3.1.jar')
  const asks = (word: string) => expect.objectContaining({ code: 'usage', hint: expect.stringContaining(word) })
  for (const java of [emptyFolder(), javaOf('11.0.2'), javaOf('1.8.0_392')]) {
    vi.stubEnv('JAVA_HOME', java)
    expect(() => findKafka({ home })).toThrow(asks('JDK'))
  }
  vi.stubEnv('JAVA_HOME', javaOf('17.0.1'))
  for (const wrong of [emptyFolder(), join(home, 'none'), join(home, 'libs/kafka_2.13-4.3.1.jar')])
    expect(() => findKafka({ home: wrong })).toThrow(asks('--kafka-home'))
  const mixed = homeWith('libs/kafka_2.13-4.3.1.jar', 'libs/kafka_2.13-4.2.0.jar')
  expect(() => findKafka({ home: mixed })).toThrow(asks('clean'))
  vi.stubEnv('XDG_CACHE_HOME', emptyFolder())
  vi.stubEnv('PATH', emptyFolder())
  expect(() => findKafka()).toThrow(asks('Maven'))
})

it('refuses bad input, and answers unknown for what real brokers cannot show', LONG, async () => {
  const cwd = emptyFolder()
  const lines = [
    ['run', '--backend', 'kafka', '--print-config'],
    ['confirm', corpus('known-last-replica-standing'), '--reporter', 'json'],
    ['run', '--backend', 'kafak'],
    ['confirm', corpus('drain-fetch-wait')],
    ['confirm', corpus('kip-101-truncation-to-high-watermark'), '--tries', '0'],
  ]
  const [config, zookeeper, ...others] = await trials(lines.map(args => ({ cwd, args })))
  expect(JSON.parse(config!.stdout)).toMatchObject({ backend: 'kafka', trials: 10, jobs: 1 })
  expect([zookeeper!.code, JSON.parse(zookeeper!.stdout)]).toMatchObject([
    2,
    { answer: 'unknown', tries: 0, kafka: null },
  ])
  expect(others.map(({ code, stderr }) => [code, /^error: .*\nhint: /m.test(stderr)])).toEqual(
    others.map(() => [64, true]),
  )
})
