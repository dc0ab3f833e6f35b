/**
 * This worker thread, the bridge, owns the processes and sockets of real database servers, so that the thread of the
 * trials can wait for them synchronously. Each temporary folder and each server is watched by a shell that reads a pipe
 * from this thread. However the harness ends, the operating system closes that pipe, and the shell cleans up.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync } from 'node:fs'
import { connect } from 'node:net'
import { dirname } from 'node:path'
import type { Duplex } from 'node:stream'
import { workerData } from 'node:worker_threads'
import { holdFolder, removeLeftFolders, spawnKeeper } from '../../../backend/processes/keeper.ts'
import type { BridgeData, Order, Report } from './bridge-messages.ts'

/** Builds the script that runs a server, and kills its whole process group once the pipe closes or the server ends. */
const keepServer = (stopSignal: string | undefined): string => `exec 5<&0; ulimit -c 0; trap : INT QUIT
(trap '' HUP INT TERM QUIT; read _ <&5; ${stopSignal ? `kill -s ${stopSignal} 0; sleep 20;` : ''} kill -s KILL 0) &
"$@" </dev/null 5<&- 2>&1
status=$?; trap '' PIPE; echo "exit status $status"; kill -s KILL 0`
const KEPT_OUTPUT = 4_000

const { port, signal } = workerData as BridgeData
/** The pipe or socket for each id. Destroying it ends the folder, process or connection. */
const streams = new Map<number, Duplex>()
const paths = new Map<number, string>()

function report(message: Report): void {
  port.postMessage(message)
  Atomics.add(signal, 0, 1)
  Atomics.notify(signal, 0)
}

function ended(id: number, text: string): void {
  streams.get(id)?.destroy()
  streams.delete(id)
  paths.delete(id)
  report({ kind: 'ended', id, text })
}

function keep(id: number, shell: ChildProcess): void {
  let output = ''
  const note = (text: unknown): void => void (output = `${output}${text}`.slice(-KEPT_OUTPUT))
  shell.on('error', note).on('close', () => ended(id, output))
  shell.stdin?.on('error', () => {})
  for (const stream of [shell.stdout, shell.stderr]) stream?.on('data', note)
  shell.stdout?.once('data', () => report({ kind: 'opened', id }))
  streams.set(id, shell.stdin as Duplex)
}

function carryOut(order: Order): void {
  const { id } = order
  switch (order.kind) {
    case 'folder':
      paths.set(id, order.path)
      void removeLeftFolders(dirname(order.path))
      // Servers inherit the pipe of the folder's shell, so the folder is removed only after the last server has ended.
      return keep(id, spawnKeeper(order.path))
    case 'spawn': {
      // Pass on few variables: MYSQL_HOST, MYSQL_HOME and the like would point to the user's own servers.
      const { PATH, LD_LIBRARY_PATH } = process.env
      const cwd = paths.get(order.folder)!
      const held = holdFolder(cwd)
      const shell = spawn('/bin/sh', ['-c', keepServer(order.stopSignal), 'trial-server', ...order.command], {
        cwd,
        detached: true,
        ...order.owner,
        env: { PATH, LD_LIBRARY_PATH, HOME: cwd, TMPDIR: cwd, TZ: 'UTC', LC_ALL: 'C' },
        stdio: ['pipe', 'pipe', 'pipe', streams.get(order.folder)!, ...held],
      })
      held.forEach(descriptor => closeSync(descriptor))
      return keep(id, shell)
    }
    case 'connect': {
      let text = 'the server has closed the connection'
      const socket = connect(order.path, () => report({ kind: 'opened', id }))
      // Copy the bytes, because posting a view would send its whole underlying buffer.
      socket.on('data', (bytes: Buffer) => report({ kind: 'data', id, bytes: new Uint8Array(bytes) }))
      socket.on('error', error => (text = error.message)).on('close', () => ended(id, text))
      return void streams.set(id, socket)
    }
    case 'write':
      return void streams.get(id)?.write(order.bytes)
    case 'close':
      return void streams.get(id)?.destroy()
  }
}

port.on('message', (order: Order) => {
  try {
    carryOut(order)
  } catch (error) {
    ended(order.id, String(error))
  }
})
