/**
 * Translates the names of injection points in a replay token into the names in the current baseline. Tokens of earlier
 * releases do not say which of a service's programs a message belongs to, or have secrets that are now masked.
 */
import { isSecretName } from '../../base/secrets/env-file.ts'
import { withoutTokens } from '../../base/secrets/url-tokens.ts'
import { type InjectionPoint, inProgram, isOfStart, pointName } from '../../config/injection-point.ts'
import type { ProjectSecrets } from '../../service/hosting/secrets/project-secrets.ts'
import { withEndpoint } from '../../service/hosting/injection/call-names.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'

/** Strips suffixes such as ` #2` (the occurrence) and ` for orders` (the feed) from the name of an injection point. */
const messageOf = (name: string): string => name.replace(/(?: #\d+)?(?: for \S+)?$/, '')

/**
 * Maps old names to current names. Old tokens name no program, and count the messages of all programs together. For
 * example, the old `before OffsetCommit #2` may now be `before OffsetCommit in mailer`.
 */
function namesWithoutPrograms(points: readonly InjectionPoint[]): ReadonlyMap<string, string> {
  const counts = new Map<string, number>()
  const currentByOldName = new Map<string, string>()
  for (const point of points) {
    const { name, program } = point
    const withProgram = messageOf(name)
    const programSuffix = inProgram('', program)
    const message = withProgram.slice(0, withProgram.length - programSuffix.length)
    // A message at the start of a process belongs to no feed.
    const feed = isOfStart(point) ? undefined : / for (\S+)$/.exec(name)?.[1]
    const occurrence = (counts.get(`${message} ${feed}`) ?? 0) + 1
    counts.set(`${message} ${feed}`, occurrence)
    if (program !== undefined) currentByOldName.set(pointName(message, occurrence, feed), name)
  }
  return currentByOldName
}

/** Returns the experiments of a token, with the names that their injection points have in this baseline. */
export function withBaselineNames(
  stored: readonly Experiment[],
  points: readonly InjectionPoint[],
  secrets: Pick<ProjectSecrets, 'masks' | 'settings'>,
  endpoints?: readonly string[],
): readonly Experiment[] {
  const currentByOldName = namesWithoutPrograms(points)
  const known = [...points.map(({ name }) => name), ...currentByOldName.keys()]
  return withMaskedNames(stored, known, secrets, endpoints).map(experiment =>
    experiment.map(fault => ({ ...fault, point: currentByOldName.get(fault.point) ?? fault.point })),
  )
}

/**
 * Masks the secrets in stored names as this release does. It tries several spellings of each name, and takes the first
 * one that the baseline has.
 * @param known the names of the baseline's injection points
 */
export function withMaskedNames(
  experiments: readonly Experiment[],
  known: readonly string[],
  { masks, settings }: Pick<ProjectSecrets, 'masks' | 'settings'>,
  endpoints: readonly string[] = [],
): readonly Experiment[] {
  const knownMessages = new Set(known.map(messageOf))
  // In the path of a call, an earlier release wrote the name of a secret variable instead of its value.
  const secrets = settings
    .filter(({ name, isPrivate }) => isPrivate && isSecretName(name))
    .sort((a, b) => b.name.length - a.name.length)
  const maskedName = (stored: string): string => {
    const message = messageOf(stored)
    const expanded = [String, encodeURIComponent].map(encode =>
      secrets.reduce((rest, { name, value }) => rest.replaceAll(name, () => encode(value)), message),
    )
    const hidden = [message, ...expanded, masks.reveal(message)].map(one => masks.hideInName(one))
    const spellings = [message, ...hidden, ...hidden.map(withoutTokens)]
    const found = [...spellings, ...spellings.map(one => withEndpoint(one, endpoints))].find(one =>
      knownMessages.has(one),
    )
    // An unknown path is hidden: it may be a secret that was replaced since, or that only the token's author has.
    return (found ?? masks.hideInName(message).replace(/ \/.+/, ' /…')) + stored.slice(message.length)
  }
  return experiments.map(experiment => experiment.map(fault => ({ ...fault, point: maskedName(fault.point) })))
}
