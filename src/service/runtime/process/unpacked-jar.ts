/**
 * Speeds up the starts of a Spring Boot service. The JVM loads and archives classes faster from plain jars than from
 * nested ones, so Spring's own tool unpacks the jar once, into a temporary folder of the harness. That
 * can hide a failure, because the system class loader then sees the libraries, which it does not under `java -jar`.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import type { CommandOptions } from '../../../backend/processes/process-group.ts'
import { manifestOf } from '../../../backend/processes/jar-manifest.ts'
import { jvmFolderKeeper } from './jvm-folder.ts'

/** Spring's other launchers add to the class path, which the unpacked jar would not do. */
const LAUNCHER = 'org.springframework.boot.loader.launch.JarLauncher'
/** Jars have this tool since Spring Boot 3.3. */
const TOOL = 'BOOT-INF/lib/spring-boot-jarmode-tools'
const UNPACK_MS = 60_000

const jars = new Map<string, Promise<UnpackedJar | undefined>>()

export class UnpackedJar {
  private readonly file: string
  private state: 'untried' | 'works' | 'failed' = 'untried'

  /**
   * @param signal ends the unpacking, which a later call may begin again
   * @returns undefined unless the command is `java -jar` with a jar that Spring's tool has unpacked
   */
  static async for(options: CommandOptions, signal?: AbortSignal): Promise<UnpackedJar | undefined> {
    const { command, cwd } = options
    const at = command.indexOf('-jar')
    if (basename(command[0] ?? '') !== 'java' || at < 0) return undefined
    try {
      const jar = resolve(cwd, command[at + 1] ?? '')
      // The user may rebuild the jar while the harness runs.
      const { ctimeMs, size } = statSync(jar)
      const key = JSON.stringify([jar, ctimeMs, size])
      if (!jars.has(key)) jars.set(key, UnpackedJar.unpack(jar, options, signal))
      const unpacked = await jars.get(key)
      if (unpacked === undefined && signal?.aborted === true) jars.delete(key)
      return unpacked
    } catch {
      // If the jar cannot be read, the user's own command says so.
      return undefined
    }
  }

  private static async unpack(jar: string, { command, cwd, env }: CommandOptions, signal?: AbortSignal) {
    const bytes = readFileSync(jar)
    // Any other jar could ignore `jarmode`, and start the service outside the trial's network.
    if (manifestOf(bytes).get('main-class') !== LAUNCHER || !bytes.includes(TOOL)) return undefined
    const keeper = await jvmFolderKeeper()
    if (signal?.aborted === true) return undefined
    const folder = mkdtempSync(join(keeper.folder, 'jar-'))
    const extract = [command[0]!, '-Djarmode=tools', '-jar', jar, 'extract', '--destination', folder]
    // The variables that add options to a JVM could start the user's agents.
    const tool = keeper.start({ command: extract, cwd, env: { ...env, JAVA_TOOL_OPTIONS: '', JDK_JAVA_OPTIONS: '' } })
    const kill = (): void => tool.signal('SIGKILL')
    const timer = setTimeout(kill, UNPACK_MS)
    signal?.addEventListener('abort', kill)
    const { reason } = await tool.ended
    clearTimeout(timer)
    signal?.removeEventListener('abort', kill)
    const file = join(folder, basename(jar))
    if (reason === 'exit code 0' && existsSync(file)) return new UnpackedJar(file)
    rmSync(folder, { recursive: true, force: true })
    return undefined
  }

  private constructor(file: string) {
    this.file = file
  }

  /** @returns the options that start the unpacked jar, or undefined if that has failed before */
  use(options: CommandOptions): CommandOptions | undefined {
    const { command } = options
    if (this.state === 'failed') return undefined
    return { ...options, command: command.with(command.indexOf('-jar') + 1, this.file) }
  }

  /**
   * Notes the end of a process of the unpacked jar. Only the first one decides whether that jar works.
   * @returns whether the user's command applies from now on
   */
  ended(hasFailed: boolean): boolean {
    if (this.state === 'untried') this.state = hasFailed ? 'failed' : 'works'
    return this.state === 'failed'
  }
}
