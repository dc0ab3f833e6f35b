/** Starts and controls the process in which `trial run --watch` runs its campaigns (`watched-run.ts`). */
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { FILE_USES_FD, type FileUse } from '../../campaign/subjects/simulation/executors/file-uses.ts'

export class CampaignProcess {
  private readonly child: ChildProcess
  private readonly exited: Promise<void>
  private readonly started: Promise<void>
  private onReady = (): void => {}

  constructor(env: NodeJS.ProcessEnv, onUse: (use: FileUse) => void) {
    this.child = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(1)], {
      env,
      stdio: ['inherit', 'inherit', 'inherit', 'ipc', 'pipe'],
    })
    this.exited = new Promise((resolve, reject) => void this.child.once('exit', () => resolve()).once('error', reject))
    this.started = this.idle()
    this.child.on('message', () => this.onReady())
    const uses = createInterface({ input: this.child.stdio[FILE_USES_FD] as Readable })
    uses.on('line', line => onUse(JSON.parse(line) as FileUse))
  }

  get isAlive(): boolean {
    return this.child.connected
  }

  /** Resolves when the campaign is over, or the process has exited. */
  async run(): Promise<void> {
    await this.started
    this.child.send('run', () => {})
    await this.idle()
  }

  /** The campaign prints what it has found so far. */
  interrupt(): void {
    this.child.kill('SIGINT')
  }

  async close(): Promise<void> {
    if (this.child.connected) this.child.disconnect()
    await this.exited
  }

  private idle(): Promise<void> {
    return Promise.race([this.exited, new Promise<void>(resolve => (this.onReady = resolve))])
  }
}
