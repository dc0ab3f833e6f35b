/** Tests which existing files a reporter may replace. */
// @module-tag guard
import { cpSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

function folderWith(file: string) {
  const cwd = emptyFolder()
  const path = join(cwd, file)
  cpSync(new URL(`../../released/ccbae3c2/project/${file}`, import.meta.url), path)
  return { cwd, path, before: readFileSync(path, 'utf8') }
}

it.each([
  ['trace @ --reporter jsonl=@', 'zookeeper.trial.json'],
  ['replay @ --no-report --write plan.json --reporter json=plan.json', 'zookeeper.trial.json'],
  ['report runs/client --reporter junit=@', 'runs/client/report.json'],
  ['guarantees @ --jobs 1 --reporter json=@', 'server.properties'],
])('refuses %s', async (line, file) => {
  const { cwd, path, before } = folderWith(file)
  const { code } = await trial(cwd, ...line.replaceAll('@', file).split(' '))
  expect([code, readFileSync(path, 'utf8') === before]).toEqual([64, true])
})

it('merges into one of its inputs, which is replaced only when the new file is complete', async () => {
  const { cwd, path } = folderWith('shard.jsonl')
  const { ino } = statSync(path)
  const { code, stdout } = await trial(cwd, 'merge', 'shard.jsonl', '--reporter', 'jsonl')
  expect(await trial(cwd, 'merge', 'shard.jsonl', '--reporter', 'jsonl=shard.jsonl')).toMatchObject({ code })
  expect(readFileSync(path, 'utf8')).toBe(stdout)
  expect(statSync(path).ino).not.toBe(ino)
})
