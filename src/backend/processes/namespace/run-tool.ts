/** Runs one of the system's tools that configure a namespace. */
import { spawnSync } from 'node:child_process'
import { basename } from 'node:path'

/** @returns the tool's standard output. @throws Error with the first line of its standard error */
export function runTool(path: string, args: readonly string[], input = ''): string {
  const { status, stdout, stderr, error } = spawnSync(path, args, { input, encoding: 'utf8' })
  if (status === 0) return stdout
  throw new Error(
    stderr?.trim().split('\n')[0] || `${basename(path)} failed: ${error?.message ?? `exit code ${status}`}`,
  )
}
