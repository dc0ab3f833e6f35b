/**
 * Tests which versions of Node are refused, by a Node that pretends. `npm run test:e2e -- nodes` tries a real old one.
 */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { ENTRY } from './run-cli.ts'
import { LONG } from '../long.ts'

function runAs(version: string, ...args: readonly string[]) {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${version}'})`
  return spawnSync(process.execPath, ['--import', pretend, ...args], { encoding: 'utf8' })
}

it.each([
  ['20.18.3', 64],
  ['20.19.0', 0],
  ['21.7.3', 64],
  ['22.11.0', 64],
  ['22.12.0', 0],
  ['26.0.0', 0],
])('on Node %s the command ends with %i, and the library agrees', LONG, (version, status) => {
  expect(runAs(version, 'bin/trial.js', '--version').status).toBe(status)
  const library = runAs(version, ENTRY)
  expect(library.stderr.includes(`this is ${version}`)).toBe(status !== 0)
})
