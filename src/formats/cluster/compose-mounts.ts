/** Reads the scripts and searches the settings that compose services get from the host. */
import { basename, join, posix, resolve } from 'node:path'
import { TrialError } from '../../base/trial-error.ts'
import type { ComposeService } from '../compose-services.ts'
import { placed } from '../places.ts'
import { filesAt, isPlainFile, readFoundText } from '../read-text.ts'
import { commandOf } from './compose-commands.ts'
import type { FoundParts } from './found.ts'
import { knownImage, partsOfImage } from './images.ts'
import { skipText } from './unread-settings.ts'

/** The first group is `source` or `.` at the start of a statement. */
const WORD = /((?:^|[;&|\n]|(?<=(?:^|sh [\w -]{0,40})-\w{0,8}c)\s+["']?)[ \t]{0,40}(?:source|\.) +["']?)?([\w./-]+)/g
const OF_SETTINGS = /\.(?:properties|ya?ml|json|toml|conf|ini|env)$/
/** Other systems have a replication factor, too. */
const ABOUT_KAFKA = /kafka|bootstrap.?servers|\backs\b/i
/** A mounted project folder may hold the compose files of other clusters. */
const OF_COMPOSE = /^services:[^]*^ +image:/m

/** Undefined: it is missing, binary, too large or not readable for this user. */
function textIfReadable(file: string | undefined): string | undefined {
  try {
    return file !== undefined && isPlainFile(file) ? readFoundText(file) : undefined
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
  const mountedFiles = mounts.flatMap(({ source }) => (source === undefined ? [] : filesAt(source)))
  const isKnownImage = knownImage(partsOfImage(service.image).name) !== undefined
  let hasUnread = false
  for (const text of texts)
    for (const [, sourced, word] of text.replace(/^[ \t]*#.*/gm, '').matchAll(WORD)) {
      // The image has its own working directory and PATH, which are not known.
      const named = mounts.find(({ target }) => target.endsWith(`/${posix.normalize(word!)}`))
      const path = named?.target ?? posix.resolve('/', workingDir ?? '', word!)
      const mount = innermostFirst.find(({ target }) => `${path}/`.startsWith(`${target}/`))
      const name = posix.basename(path)
      const isTool = named === undefined && name.startsWith('kafka-')
      const isScript = sourced !== undefined || (name.endsWith('.sh') && !isTool)
      if ((mount === undefined && sourced === undefined && !name.endsWith('.sh')) || seen.has(`${isScript} ${path}`))
        continue
      seen.add(`${isScript} ${path}`)
      // After `cd`, a variable or `*`, only the end of the path is known.
      const files =
        mount === undefined
          ? mountedFiles.filter(file => (name === '.sh' ? file.endsWith(name) : basename(file) === name))
          : [mount.source && join(mount.source, path.slice(mount.target.length))]
      // A file that is not mounted belongs to the image, unless the command names it again and may have written it.
      if (files.length === 0 && sourced !== undefined)
        hasUnread ||= !isKnownImage || !word!.startsWith('/') || text.split(word!).length > 2
      for (const script of files.map(textIfReadable))
        if (script === undefined) hasUnread ||= isScript
        else if (isScript || name.endsWith('.sh') || /^#!.*sh\b/.test(script)) texts.add(script)
    }
  return { service: { ...service, command: placed(command.place, command.label, [...texts].join('\n')) }, hasUnread }
}

/** @param read the files that have a reader of their own */
export function skipMounted(services: readonly ComposeService[], read: readonly string[], found: FoundParts): void {
  const known = new Set(read.map(file => resolve(file)))
  const sources = services.flatMap(({ mounts }) => mounts.flatMap(({ source }) => source ?? []))
  for (const file of [...new Set(sources)].flatMap(filesAt).sort()) {
    const text = OF_SETTINGS.test(file) && !known.has(resolve(file)) ? textIfReadable(file) : undefined
    if (text !== undefined && ABOUT_KAFKA.test(text) && !OF_COMPOSE.test(text)) skipText({ file }, text, found)
  }
}
