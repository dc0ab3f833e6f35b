/**
 * Lets a definition name a secret host without spelling it out, as in `POST https://[PAY_URL.host]/events`. The masks are
 * those that the sinks of real processes have in their names.
 */
import { secretPartsOf } from '../../../base/secrets/secret-forms.ts'
import { masked, projectSecretsKnown, searchedSecrets } from '../../../base/secrets/secrets.ts'
import { LABELLED_MASKS, Masks } from './masks.ts'

const masksOf = (name: string): Masks =>
  new Masks(projectSecretsKnown().flatMap(one => (one.name === name ? [[name, one.value] as const] : [])))

export function maskedHost(host: string): string {
  if (masked(host) === host) return host
  const secrets = searchedSecrets().filter(({ value }) => secretPartsOf(value).some(part => host.includes(part)))
  return [...new Set(secrets.map(({ name }) => name))].reduce((rest, name) => masksOf(name).hide(rest), host)
}

/** Undoes `maskedHost`. A mask whose setting is missing stays, so it names no other host. */
export const revealedHost = (host: string): string =>
  host.replace(LABELLED_MASKS, (mask, _, name: string) => masksOf(name).reveal(mask))
