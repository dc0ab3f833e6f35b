/**
 * Divides the processors among the campaigns that run on this machine at the same time. A test runner gives each test
 * file a process of its own, so every campaign keeps touching a file in a common folder, and counts the files of others.
 */
import { randomUUID } from 'node:crypto'
import { lstatSync, mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { wholeProcessors } from '../../../../base/runtime/machine-limits.ts'

const RENEW_EVERY_MS = 500
/** An older file belongs to a process that was killed. */
const EXPIRES_AFTER_MS = 10_000
const CAMPAIGN_FILE = /^[\da-f-]{36}\.campaign$/

const commonFolder = (): string => join(tmpdir(), `kafka-trial-campaigns-${process.getuid?.() ?? 'own'}`)

export class ProcessorShare {
  /** The number of threads that this campaign may use now. */
  threads: number
  campaigns = 1
  private readonly folder: string
  private readonly processors: number
  private readonly name = `${randomUUID()}.campaign`
  private readonly timer = setInterval(() => this.renew(), RENEW_EVERY_MS).unref()

  constructor(folder = commonFolder(), processors = wholeProcessors()) {
    this.folder = folder
    this.threads = this.processors = processors
    this.renew()
  }

  renew(): void {
    try {
      const campaigns = this.register()
      this.campaigns = campaigns.length
      const remainder = campaigns.indexOf(this.name) < this.processors % campaigns.length ? 1 : 0
      this.threads = Math.max(1, Math.floor(this.processors / campaigns.length) + remainder)
    } catch {
      // The share decides only the speed, so a folder that cannot be used must not fail a test.
    }
  }

  end(): void {
    clearInterval(this.timer)
    try {
      rmSync(join(this.folder, this.name))
      rmdirSync(this.folder)
    } catch {
      // The file was never written, or other campaigns still use the folder.
    }
  }

  /** @returns the names of all running campaigns, in the same order for each of them */
  private register(): string[] {
    const { folder } = this
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const stats = lstatSync(folder)
    if (!stats.isDirectory() || stats.uid !== (process.getuid?.() ?? stats.uid)) return [this.name]
    writeFileSync(join(folder, this.name), String(process.pid))
    const running: string[] = []
    for (const name of readdirSync(folder).filter(one => CAMPAIGN_FILE.test(one))) {
      const touchedAt = lstatSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0
      if (name === this.name || Date.now() - touchedAt < EXPIRES_AFTER_MS) running.push(name)
      else rmSync(join(folder, name), { force: true })
    }
    return running.sort()
  }
}
