/**
 * Speeds up the restarts of a Java service by class data sharing. One JVM writes an archive of its classes when it
 * exits cleanly, and all later JVMs of the same program map that archive, also in later runs.
 */
import { existsSync, realpathSync, renameSync, rmSync, statSync } from 'node:fs'
import { basename, delimiter, join, resolve } from 'node:path'
import { type CommandOptions, lastingFolder } from '../../../backend/processes/process-group.ts'

/** With these options, a JVM may refuse to start with this archive, or the user has chosen another archive. */
const CONFLICTING_OPTION =
  /-javaagent|-agent(?:lib|path)|-Xshare|Archive|AOT|ZGC|Compressed|CompactObjectHeaders|-Xmx\d\d+g|^@/i

const CLASS_PATH = ['-cp', '-classpath', '--class-path']

const archives = new Map<string, ClassArchive>()
let folderOfArchives: Promise<string> | undefined

export const archiveFolder = (): Promise<string> => (folderOfArchives ??= lastingFolder('archives'))

/** @param wasStopped whether the process was sent SIGTERM */
type OnEnd = (reason: string, wasStopped: boolean) => void

export class ClassArchive {
  private readonly file: string
  private needsWriter = true

  /** @returns undefined unless the command is `java`, and its JDK has the base archive on which others build */
  static async for(program: object, { command, cwd, env }: CommandOptions): Promise<ClassArchive | undefined> {
    const [java = '', ...args] = command
    const words = [...args, env['JAVA_TOOL_OPTIONS'] ?? '', env['JDK_JAVA_OPTIONS'] ?? '']
    if (basename(java) !== 'java' || words.some(word => CONFLICTING_OPTION.test(word))) return undefined
    // The JVM refuses to archive classes from a folder, and would print that after the program's own error.
    const classPath = args.find((_, at) => CLASS_PATH.includes(args[at - 1]!))
    const isFolder = (entry: string) => statSync(resolve(cwd, entry), { throwIfNoEntry: false })?.isDirectory()
    if (classPath?.split(delimiter).some(isFolder) === true) return undefined
    const folders = java.includes('/') ? [cwd] : (env['PATH'] ?? '').split(delimiter)
    const path = folders.map(folder => resolve(folder, java)).find(existsSync)
    if (path === undefined || !existsSync(join(realpathSync(path), '../../lib/server/classes.jsa'))) return undefined
    const folder = await archiveFolder()
    const key = JSON.stringify([cwd, program])
    if (!archives.has(key)) archives.set(key, new ClassArchive(join(folder, `${archives.size}.jsa`)))
    return archives.get(key)
  }

  private constructor(file: string) {
    this.file = file
  }

  /** @returns the command options for one process, and a callback that must be called when that process ends */
  use(options: CommandOptions): { readonly options: CommandOptions; ended: OnEnd } {
    const { file } = this
    const [java, ...args] = options.command
    const adding = (flag: string) => ({ ...options, command: [java!, flag, '-Xlog:cds*=off', ...args] })
    if (existsSync(file)) return { options: adding(`-XX:SharedArchiveFile=${file}`), ended() {} }
    if (!this.needsWriter) return { options, ended() {} }
    this.needsWriter = false
    const draft = `${file}.new`
    return {
      options: adding(`-XX:ArchiveClassesAtExit=${draft}`),
      ended: (reason, wasStopped) => {
        // No retry follows a stop: on a busy machine the writing outlasts the grace period, and would delay every run.
        this.needsWriter = !wasStopped
        // Only a clean exit counts: a failed start loads few classes, and a kill leaves a partial archive.
        if (/^exit code (?:0|143)$/.test(reason) && existsSync(draft)) renameSync(draft, file)
        else rmSync(draft, { force: true })
      },
    }
  }
}
