/** Renders the story and the causes of a failure or a risk on the page of a campaign. */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import { sentence } from '../page/page-text.ts'
import { causeTitle, toldCauses } from '../text/cause-lines.ts'
import { escapeHtml } from './escape.ts'

/** Is empty without a text. */
export const paragraph = (label: string, text: string | undefined): string =>
  text ? `<p><b>${label}:</b> ${sentence(text)}</p>` : ''

export const stepsHtml = (story: readonly string[] = []): string =>
  story.length === 0 ? '' : `<ol>${story.map(step => `<li>${sentence(step)}</li>`).join('')}</ol>`

export const causesHtml = (causes: readonly Cause[] | undefined): string =>
  toldCauses(causes)
    .map(
      ({ code, texts, fix, isSymptom }) =>
        paragraph(`${causeTitle(isSymptom)} (${escapeHtml(code)})`, texts.join(' ')) + paragraph('Fix', fix),
    )
    .join('')
