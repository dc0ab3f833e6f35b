/** Keeps a Linux mount namespace alive by an idle shell inside it, and runs tools there. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { readlinkSync } from 'node:fs'
import { onPath } from '../on-path.ts'
import { runTool } from './run-tool.ts'

const REQUIRED_TOOLS = ['unshare', 'nsenter', 'mount', 'ip', 'hostname'] as const

export const missingTools = (): readonly string[] => REQUIRED_TOOLS.filter(name => onPath([name]) === undefined)
export const tool = (name: (typeof REQUIRED_TOOLS)[number]): string => onPath([name]) ?? name

/** This is plain data, so that other threads can enter the namespace. */
export interface Held {
  readonly pid: number
  /** The kernel's name of the mount namespace. */
  readonly id: string
  readonly hasUserNamespace: boolean
}

const mountNamespaceOf = (pid: number | 'self'): string => readlinkSync(`/proc/${pid}/ns/mnt`)

/**
 * The shell ends with its standard input, and so with the harness at the latest.
 * @param before the words before `unshare`, which enter the parent namespaces
 * @throws Error with the reason for which the system refuses
 */
export async function hold(before: readonly string[], flags: readonly string[], hasUserNamespace: boolean) {
  const unshare = [tool('unshare'), ...flags, '--mount']
  const [program, ...args] = [...before, ...unshare, '/bin/sh', '-c', 'echo; read -r line']
  // The shell is detached so that it survives Ctrl-C, after which processes still shut down.
  const shell: ChildProcessWithoutNullStreams = spawn(program!, args, { detached: true, cwd: '/' })
  let output = ''
  shell.stdin.on('error', () => {})
  shell.stderr.on('data', (text: Buffer) => (output += text.toString()))
  await new Promise((resolve, reject) => {
    shell.stdout.on('data', resolve)
    shell.on('error', reject)
    shell.on('close', code => reject(new Error(output.split('\n')[0] || `unshare ended with exit code ${code}`)))
  })
  for (const one of [shell, shell.stdin, shell.stdout, shell.stderr]) (one as { unref(): void }).unref()
  const held: Held = { pid: shell.pid!, id: mountNamespaceOf(shell.pid!), hasUserNamespace }
  return { held, release: (): void => void shell.stdin.end() }
}

/**
 * Returns the words that run a program as root of the namespace.
 * @throws Error if the shell has ended, or has no namespace of its own, since a mount would then change this machine
 */
export function enter({ pid, id, hasUserNamespace }: Held, ...flags: readonly string[]): readonly string[] {
  if (mountNamespaceOf(pid) !== id || id === mountNamespaceOf('self')) throw new Error('unshare made no namespace')
  const user = hasUserNamespace ? ['--user', '--preserve-credentials'] : []
  return [tool('nsenter'), `--target=${pid}`, '--mount', ...user, ...flags]
}

export function runInside(held: Held, command: readonly string[], ...flags: readonly string[]): void {
  const [program, ...args] = [...enter(held, ...flags), ...command]
  runTool(program!, args)
}

/** The path by which the harness reaches a file as the namespace sees it. */
export const seenBy = ({ pid }: Held, path: string): string => `/proc/${pid}/root${path}`
