/**
 * A watchdog shell that cleans up after the harness. It reads lists of process groups from a pipe, which closes
 * whenever the harness exits, even on SIGKILL. It then kills the groups in the last list, and removes the temporary
 * folder. If the watchdog is killed too, as when a CI runner ends a whole job, a later run removes the folder.
 *
 * All that use a folder keep a named pipe in it open, so the kernel knows whether any is left. A process id could not
 * tell that, because containers that share the temporary folder do not see each other's processes.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { closeSync, constants, lstatSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'

const FOLDER_NAME = /^trial-[a-z]+-[\da-f]{12}$/
const PIPE = '.in-use'
/** Holds the process id of the harness, and the name of its machine. */
const OWNER = '.owner'

/**
 * The two hidden files go last, so that a later run can finish a removal that was cut short. `rm` is tried again, since
 * a folder may be read-only.
 */
const REMOVE = `PATH=$PATH:/bin:/usr/bin
empty() { (cd "$1" && [ -p ${PIPE} ] || exit 0; rm -rf ./*) && rm -rf "$1"; }
remove() { empty "$1" || { chmod -R u+rwx "$1"; empty "$1"; }; }`

/** The owner is written once the pipe is open. A process that is being killed may still create a file. */
const KEEP = `trap '' HUP INT TERM PIPE; ${REMOVE}
mkdir -m 700 "$1" || exit
mkfifo -m 600 "$1/${PIPE}" 2>/dev/null && exec 3<>"$1/${PIPE}" && printf %s "$2" >"$1/${OWNER}"
echo; groups=
while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group" 2>/dev/null; done
remove "$1" || { sleep 1; remove "$1"; }`

/** The shell prints a line once the folder exists. It is detached, so signals to the harness do not reach it. */
export const spawnKeeper = (folder: string): ChildProcessWithoutNullStreams =>
  spawn('/bin/sh', ['-c', KEEP, 'trial-keeper', folder, `${process.pid} ${hostname()}`], { detached: true, cwd: '/' })

const openPipe = (folder: string, access: number): number =>
  openSync(join(folder, PIPE), access | constants.O_NONBLOCK | constants.O_NOFOLLOW)

/**
 * Keeps later runs from removing a watchdog's folder, while this process or a child has the descriptor open.
 * @returns no descriptor if the file system has no named pipes, and then no later run removes the folder
 */
export function holdFolder(folder: string): readonly number[] {
  try {
    return [openPipe(folder, constants.O_RDONLY)]
  } catch {
    return []
  }
}

const removals = new Map<string, Promise<unknown>>()

/** Removes the folders that this user's ended runs have left in `parent`. Each thread looks once. Never rejects. */
export function removeLeftFolders(parent: string): Promise<unknown> {
  const remove = (folders: readonly string[]): Promise<unknown> =>
    new Promise(ended => {
      if (folders.length === 0) return ended(undefined)
      const script = `${REMOVE}\nfor folder; do remove "$folder"; done`
      const shell = spawn('/bin/sh', ['-c', script, 'trial-keeper', ...folders], { cwd: '/', stdio: 'ignore' })
      shell.on('close', ended).on('error', ended)
    })
  if (!removals.has(parent)) removals.set(parent, remove(leftFolders(parent)))
  return removals.get(parent)!
}

function leftFolders(parent: string): readonly string[] {
  let names: readonly string[]
  try {
    names = readdirSync(parent).filter(name => FOLDER_NAME.test(name))
  } catch {
    return []
  }
  const folders = names.flatMap(name => inspect(join(parent, name)) ?? [])
  // A process holds only the folder of its own run, but works in others of its harness, such as the project's copy.
  const living = new Set(folders.flatMap(({ owner, isHeld }) => (isHeld ? owner : [])))
  return folders.flatMap(({ folder, owner }) => (living.has(owner) ? [] : folder))
}

/** @returns undefined unless a watchdog of this user has made the folder, on this machine */
function inspect(folder: string) {
  try {
    const stats = lstatSync(folder)
    if (!stats.isDirectory() || stats.uid !== process.getuid!()) return undefined
    if (!lstatSync(join(folder, PIPE)).isFIFO() || !lstatSync(join(folder, OWNER)).isFile()) return undefined
    const owner = readFileSync(join(folder, OWNER), 'utf8')
    // On a network drive, the kernel knows only the readers on its own machine.
    return owner.replace(/^\d+ /, '') === hostname() ? { folder, owner, isHeld: hasReader(folder) } : undefined
  } catch {
    // The folder is just being made or removed.
    return undefined
  }
}

function hasReader(folder: string): boolean {
  try {
    closeSync(openPipe(folder, constants.O_WRONLY))
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ENXIO'
  }
}
