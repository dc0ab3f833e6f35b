/** Loads a draft before `trial init` writes it, so that `trial run` and `trial doctor` can always read the file. */
import { masked } from '../base/secrets/secrets.ts'
import type { TrialError } from '../base/trial-error.ts'
import { configText } from './config-text.ts'
import type { Draft } from './draft.ts'
import { commandOf } from './try-command.ts'
import { type ConfigPlace, PLACEHOLDER_TOPIC, workloadOf } from './try-draft.ts'
import { writeConfig } from './draft-file.ts'

/** A definition with an `entry` must have some input, so it gets a placeholder until a topic is known. */
export const withInput = (draft: Draft): Draft =>
  draft.command !== undefined || draft.feeds.length > 0 || 'requests' in draft.fields
    ? draft
    : { ...draft, feeds: [{ topic: PLACEHOLDER_TOPIC, fields: {} }] }

/** @returns undefined if the draft loads */
export async function whyNotLoaded(draft: Draft, place: ConfigPlace): Promise<string | undefined> {
  try {
    await (draft.command === undefined ? workloadOf : commandOf)(withInput(draft), place)
    return undefined
  } catch (error) {
    const { message, hint } = error as Error & Pick<TrialError, 'hint'>
    return masked(`its config does not load: ${message}${hint === undefined ? '' : `; ${hint}`}`)
  }
}

/** Writes an unfinished draft, which stays if `init` is interrupted. A draft that does not load is left out. */
export async function keepDraft(draft: Draft, place: ConfigPlace): Promise<void> {
  if ((await whyNotLoaded(draft, place)) === undefined)
    writeConfig(place.file, configText(withInput(draft), place.root, place.here, place.metadata), false)
}
