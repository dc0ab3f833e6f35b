/** Reads the scripts and searches the settings that compose services get from the host. */
import { join, posix, resolve } from 'node:path'
import { TrialError } from '../../base/trial-error.ts'
import type { ComposeService } from '../../formats/compose-services.ts'
import { placed } from '../../formats/places.ts'
import { filesAt, isPlainFile, readConfigText } from '../../formats/read-text.ts'
import { commandOf } from './compose-commands.ts'
import type { FoundParts } from './found.ts'
import { skipText } from './unread-settings.ts'

const WORD = /((?:^|[;&|\n"']|-c )[ \t]{0,40}(?:source|\.) +["']?)?([\w./-]+)/g
const OF_SETTINGS = /\.(?:properties|ya?ml|json|toml|conf|ini|env)$/
/** Other systems have a replication factor, too. */
const ABOUT_KAFKA = /kafka|bootstrap.?servers|\backs\b/i

/** Undefined: it is missing, binary, too large or not readable for this user. */
function textIfReadable(file: string | undefined): string | undefined {
  try {
    return file !== undefined && isPlainFile(file) ? readConfigText(file) : undefined
  } catch (error) {
    if (error instanceof TrialError) return undefined
    throw error
  }
}

/** The service with the text of the mounted scripts that it runs, directly or not, at the end of its command. */
export function withScripts(service: ComposeService): { service: ComposeService; hasUnread: boolean } {
  const { command, mounts, workingDir } = service
  if (command === undefined) return { service, hasUnread: false }
  const innermostFirst = mounts.toSorted((a, b) => b.target.length - a.target.length)
  const texts = new Set([commandOf(service)])
  const seen = new Set<string>()
  let hasUnread = false
  for (const text of texts)
    for (const [, sourced, word] of text.replace(/^[ \t]*#.*/gm, '').matchAll(WORD)) {
      // The image has its own working directory and PATH, which are not known.
      const named = mounts.find(({ target }) => target.endsWith(`/${posix.normalize(word!)}`))
      const path = named?.target ?? posix.resolve('/', workingDir ?? '', word!)
      const mount = innermostFirst.find(({ target }) => `${path}/`.startsWith(`${target}/`))
      const isScript = sourced !== undefined || (path.endsWith('.sh') && !posix.basename(path).startsWith('kafka-'))
      if ((mount === undefined && sourced === undefined) || seen.has(`${isScript} ${path}`)) continue
      seen.add(`${isScript} ${path}`)
      const script = textIfReadable(mount?.source && join(mount.source, path.slice(mount.target.length)))
      if (script === undefined) hasUnread ||= isScript
      else if (isScript || path.endsWith('.sh') || /^#!.*sh\b/.test(script)) texts.add(script)
    }
  return { service: { ...service, command: placed(command.place, command.label, [...texts].join('\n')) }, hasUnread }
}

/** @param read the files that have a reader of their own */
export function skipMounted(services: readonly ComposeService[], read: readonly string[], found: FoundParts): void {
  const known = new Set(read.map(file => resolve(file)))
  const sources = services.flatMap(({ mounts }) => mounts.flatMap(({ source }) => source ?? []))
  for (const file of [...new Set(sources)].flatMap(filesAt).sort()) {
    const text = OF_SETTINGS.test(file) && !known.has(resolve(file)) ? textIfReadable(file) : undefined
    if (text !== undefined && ABOUT_KAFKA.test(text)) skipText({ file }, text, found)
  }
}
