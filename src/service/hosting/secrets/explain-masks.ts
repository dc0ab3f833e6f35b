/** Says where the masks in the text of a failure come from, and how to see a value that is no secret. */
import { groupBy } from '../../../base/group-by.ts'
import { isEnvFile, isSecretName } from '../../../base/secrets/env-file.ts'
import { isRandom } from '../../../base/secrets/secret-forms.ts'
import { type KnownSecret, originOf, secretsByLabel } from '../../../base/secrets/secrets.ts'
import type { Plan } from '../../../plan/plan.ts'
import { LABELLED_MASKS } from './masks.ts'
import { holdsCredential, sourceFrom, withReferences } from './secret-references.ts'

const MAX_MASKS = 8

const PLACES: Readonly<Record<string, string>> = {
  environment: 'the environment',
  traffic: 'an HTTP message',
  definition: 'the definition',
}

const NO_TOKEN = 'There is no token, because the input has a secret in an encoding to which a token cannot refer.'

/** @param shown the texts of a failure, in any value */
export function explainMasks(
  shown: object,
  { workload, operations, served }: Pick<Plan, 'workload' | 'operations' | 'served'>,
): readonly string[] {
  if (secretsByLabel().size === 0) return []
  const sources = sourcesOfMasks(JSON.stringify(shown), workload)
  const lacksToken = served === undefined && holdsCredential(withReferences(workload, operations))
  return [...(sources === undefined ? [] : [sources]), ...(lacksToken ? [NO_TOKEN] : [])]
}

/** @returns undefined if the text has no mask */
function sourcesOfMasks(text: string, workload: string): string | undefined {
  const secrets = secretsByLabel()
  const shown = new Map<string, KnownSecret>()
  for (const [, label, name] of text.matchAll(LABELLED_MASKS)) {
    const secret = secrets.get(label!) ?? secrets.get(name!)
    if (secret !== undefined) shown.set(`[${secrets.has(label!) ? label : name}]`, originOf(secret))
  }
  if (shown.size === 0) return undefined
  const placeOf = (secret: KnownSecret): string => {
    const [kind = '', path = ''] = sourceFrom(workload, secret).split(/:(.*)/)
    return PLACES[kind] ?? path
  }
  const sources = [...groupBy(shown, ([, secret]) => placeOf(secret))].map(([place, masks]) => {
    const listed = masks
      .map(([mask]) => mask)
      .sort()
      .slice(0, MAX_MASKS)
      .join(', ')
    return `${listed}${masks.length > MAX_MASKS ? ` and ${masks.length - MAX_MASKS} more` : ''} from ${place}`
  })
  // The example must be safe to copy, so it names no password, and no file that has one.
  const examples = [...shown.values()].filter(({ name, source }) => source !== 'traffic' && !isSecretName(name))
  const example = examples.find(({ value }) => !isRandom(value)) ?? examples[0]
  if (example === undefined)
    return `Masked: ${sources.join('; ')}. List what is no secret in \`harmless\` of the definition.`
  const isData =
    example.source.startsWith('file:') &&
    !isEnvFile(example.source) &&
    [...secrets.values()].every(({ name, source }) => source !== example.source || name === example.name)
  const entry = isData ? placeOf(example) : example.name
  return `Masked: ${sources.join('; ')}. If ${entry} holds no secret, add to the definition: \`harmless: ['${entry}']\``
}
