/** The files that a real process may depend on. Its reads cannot be observed, so they are chosen by name. */
import { existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { isEnvFile } from '../../base/secrets/env-file.ts'
import { listFiles, SOURCE } from '../../service/hosting/project-files.ts'
import type { CommandService } from '../../service/hosting/workload/command-workload.ts'

const SETTINGS = /\.(?:properties|ya?ml|toml|sql)$/

/** Sources and settings, and what each command names, such as a jar or a compiled script with its modules. */
export function commandFiles({ folder, programs }: CommandService): ReadonlySet<string> {
  const starts = programs.map(({ definition: { cwd = '.', command = [] } }) => ({ cwd: resolve(folder, cwd), command }))
  const named = starts
    .flatMap(({ cwd, command }) => command.map(word => resolve(cwd, word)))
    .filter(path => path !== process.execPath && existsSync(path) && statSync(path).isFile())
  const scripts = named.filter(path => SOURCE.test(path))
  const folders = new Set([resolve(folder), ...starts.map(({ cwd }) => cwd), ...scripts.map(path => dirname(path))])
  const listed = [...folders].flatMap(one => listFiles(one).map(file => resolve(one, file)))
  return new Set([...named, ...listed.filter(file => SOURCE.test(file) || SETTINGS.test(file) || isEnvFile(file))])
}
