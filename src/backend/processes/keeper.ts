/**
 * A shell that cleans up after the harness. It reads from a pipe, which the system closes however the harness ends,
 * also by SIGKILL. Then it kills the process groups that were on its last line, and removes its private folder.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'

/** A process that is being killed may still create a file, so `rm` is tried twice. */
const KEEP = `trap '' HUP INT TERM PIPE; PATH=$PATH:/bin:/usr/bin
mkdir -m 700 "$1" || exit; echo; groups=
while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group" 2>/dev/null; done
rm -rf "$1" || { sleep 1; rm -rf "$1"; }`

/** It writes a line when the folder is there. In a session of its own, signals to the harness do not reach it. */
export const spawnKeeper = (folder: string): ChildProcessWithoutNullStreams =>
  spawn('/bin/sh', ['-c', KEEP, 'trial-keeper', folder], { detached: true, cwd: '/' })
