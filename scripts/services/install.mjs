/** Installs a service of `services.mjs` as its users would, and other versions of Node. */
import { execFile } from 'node:child_process'
import { cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const LIST = join(ROOT, 'scripts/services/services.mjs')

const execute = promisify(execFile)

/** Replaces one piece of a program, which must be there once. */
export function change(path, { file, from, to }) {
  const source = readFileSync(join(path, file), 'utf8')
  if (source.split(from).length !== 2) throw new Error(`${file} does not have this piece once:\n${from}`)
  writeFileSync(
    join(path, file),
    source.replace(from, () => to),
  )
}

/** Installs the right program in `path` and its twin in `${path}-twin`, both with the definition of their trials. */
export async function install({ name, folder, overlays = [], fix, twin, definition }, path) {
  rmSync(path, { recursive: true, force: true })
  for (const source of [folder, ...overlays]) copyProgram(join(ROOT, source), path)
  if (fix !== undefined) change(path, fix)
  // Other versions would draw other runs.
  cpSync(join(ROOT, 'scripts/services/locks', `${name}.json`), join(path, 'package-lock.json'))
  const flags = ['--omit=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--silent']
  await execute('npm', ['ci', ...flags], { cwd: path })
  if (definition.postgres !== undefined) {
    const { devDependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
    const pglite = 'kafka-trial-pglite'
    await execute('npm', ['install', ...flags, '--no-save', `${pglite}@${devDependencies[pglite]}`], { cwd: path })
  }
  symlinkSync(ROOT, join(path, 'node_modules/kafka-trial'), 'dir')
  // Overwrites any trial.config.ts that a manual run has left in the copied folder.
  writeFileSync(join(path, 'trial.config.ts'), configOf(name))
  copyInstalled(path, `${path}-twin`)
  change(`${path}-twin`, twin)
}

/** The copy shares the packages of the original. */
export function copyInstalled(path, copy) {
  rmSync(copy, { recursive: true, force: true })
  copyProgram(path, copy)
  symlinkSync(join(path, 'node_modules'), join(copy, 'node_modules'), 'dir')
}

function copyProgram(from, to) {
  const leftOut = ['node_modules', 'reports'].map(name => join(from, name))
  cpSync(from, to, { recursive: true, filter: file => !leftOut.includes(file) })
}

const configOf = name => `import { defineConfig, defineService } from 'kafka-trial'
import { SERVICES, WITH_CLIENT_FAULT } from ${JSON.stringify(LIST)}
const { name, definition } = [...SERVICES, WITH_CLIENT_FAULT].find(service => service.name === '${name}')
export default defineConfig({ workloads: [defineService({ name, ...definition })] })
`

/** @returns the path of the program */
export async function installNode(version, folder) {
  const prefix = join(folder, `node-${version}`)
  await execute('npm', ['install', '--silent', '--no-save', '--prefix', prefix, `node@${version}`])
  return join(prefix, 'node_modules/node/bin/node')
}
