/** Tests that `trial run` does not pass with the built-in workloads in a project whose own service it has not tested. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { declaredClient } from '../../../src/init/project/declared-client.ts'
import { LONG } from '../../long.ts'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

function folderWith(files: Readonly<Record<string, string>>): string {
  const cwd = emptyFolder()
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true })
    writeFileSync(join(cwd, file), text)
  }
  return cwd
}

const MANIFEST = '{ "dependencies": { "kafkajs": "2" } }'
const pom = (scope: string): string =>
  '<project><dependencies><dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId>' +
  `<scope>${scope}</scope></dependency></dependencies></project>`

describe('a Kafka client among the dependencies', () => {
  it.each([
    ['package.json', MANIFEST],
    ['services/billing/package.json', MANIFEST],
    ['pom.xml', pom('compile')],
    ['build.gradle', "dependencies { implementation 'org.springframework.kafka:spring-kafka' }"],
    ['go.mod', 'module shop\nrequire github.com/IBM/sarama v1.43.0'],
    ['requirements.txt', 'confluent-kafka==2.5.0'],
  ])('is found in %s', (file, text) => {
    expect(declaredClient(folderWith({ [file]: text }))).toBe(file)
  })

  it.each([
    ['package.json', '{ "devDependencies": { "kafkajs": "2" }, "dependencies": { "kafka-trial": "1" } }'],
    ['package.json', '{ "dependencies": '],
    ['pom.xml', pom('test')],
    ['go.mod', 'module shop\nrequire github.com/IBM/sarama v1.43.0 // indirect'],
  ])('is not found in %s with %s', (file, text) => {
    expect(declaredClient(folderWith({ [file]: text }))).toBeUndefined()
  })

  it('is found above a folder, but not beside it', () => {
    const cwd = folderWith({ '.git/HEAD': '', 'shop/package.json': MANIFEST, 'shop/src/a.js': '', 'docs/a.md': '' })
    expect(declaredClient(join(cwd, 'shop/src'))).toBe('../package.json')
    expect(declaredClient(join(cwd, 'docs'))).toBeUndefined()
  })

  it('is not looked for in the examples of this package', () => {
    expect(declaredClient(PACKAGE)).toBeUndefined()
  })
})

describe('trial run in a project with a Kafka client and no config', () => {
  it('ends with 64, and names init and the built-in workloads', async () => {
    const { code, stdout, stderr } = await trial(folderWith({ 'package.json': MANIFEST }), 'run', '--seeds', '1')
    expect([code, stdout]).toEqual([64, ''])
    expect(stderr).toMatch(/package\.json has a Kafka client.* init` writes one.* run all`/s)
  })

  it('takes the built-in workloads that are asked for', LONG, async () => {
    const cwd = folderWith({ 'package.json': MANIFEST })
    for (const name of ['all', 'produce-consume'])
      expect((await trial(cwd, 'run', name, '--seeds', '1', '--list')).code).toBe(0)
  })
})
