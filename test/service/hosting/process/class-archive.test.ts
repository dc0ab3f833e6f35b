/** Which process of a JVM writes the archive of classes, and when later ones use it. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ClassArchive } from '../../../../src/service/hosting/process/class-archive.ts'

it.skipIf(process.platform === 'win32')('only the archive of an orderly end is used', async ({ onTestFinished }) => {
  const cwd = mkdtempSync(join(tmpdir(), 'jdk-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const folder of ['bin', 'lib/server']) mkdirSync(join(cwd, folder), { recursive: true })
  writeFileSync(join(cwd, 'bin/java'), '')
  const options = { command: ['java', '-jar', 'a.jar'], cwd, env: { PATH: join(cwd, 'bin') } }
  expect(await ClassArchive.for(options.command, options)).toBeUndefined()
  writeFileSync(join(cwd, 'lib/server/classes.jsa'), '')
  const withAgent = ['java', '-javaagent:a.jar', 'Main']
  expect(await ClassArchive.for(withAgent, { ...options, command: withAgent })).toBeUndefined()
  const archive = (await ClassArchive.for(options.command, options))!
  for (const reason of ['SIGKILL', 'exit code 1', 'exit code 143']) {
    const writer = archive.use(options)
    const [flag, file] = writer.options.command[1]!.split('=')
    expect([flag, archive.use(options).options]).toEqual(['-XX:ArchiveClassesAtExit', options])
    writeFileSync(file!, '')
    writer.ended(reason, reason === 'exit code 143')
  }
  const ofNextSession = (await ClassArchive.for(options.command, options))!
  expect(ofNextSession.use(options).options.command[1]).toMatch(/^-XX:SharedArchiveFile=/)
  const slow = (await ClassArchive.for(['another'], options))!
  slow.use(options).ended('SIGKILL', true)
  expect(slow.use(options).options).toEqual(options)
})
