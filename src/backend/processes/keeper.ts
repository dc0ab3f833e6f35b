/**
 * A watchdog shell that cleans up after the harness. It reads lists of process groups from a pipe, which closes
 * whenever the harness exits, even on SIGKILL. It then kills the groups in the last list, and removes the temporary
 * folder.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'

/** `rm` is tried again, since a folder may be read-only, and a process that is being killed may still create a file. */
const KEEP = `trap '' HUP INT TERM PIPE; PATH=$PATH:/bin:/usr/bin
mkdir -m 700 "$1" || exit; echo; groups=
while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group" 2>/dev/null; done
remove() { rm -rf "$1" || { chmod -R u+rwx "$1"; rm -rf "$1"; }; }
remove "$1" || { sleep 1; remove "$1"; }`

/** The shell prints a line once the folder exists. It is detached, so signals to the harness do not reach it. */
export const spawnKeeper = (folder: string): ChildProcessWithoutNullStreams =>
  spawn('/bin/sh', ['-c', KEEP, 'trial-keeper', folder], { detached: true, cwd: '/' })
