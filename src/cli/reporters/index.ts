/** The reporters of `trial run` and `trial merge`: the common reporters, and some that need a campaign's trials. */
import type { Outcome } from '../../base/outcome.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { AGENT } from './agent-reporter.ts'
import { GITHUB, JSON_OBJECT, JUNIT, MARKDOWN } from './formats.ts'
import { HTML } from './html-reporter.ts'
import { JSON_LINES } from './json-reporters.ts'
import type { ReporterChoice } from './reporter-option.ts'
import { DOT, LINE, PRETTY } from './terminal-reporters.ts'
import { LCOV } from './lcov-reporter.ts'

export const CAMPAIGN_REPORTERS: ReporterChoice<Outcome & CampaignOutcome> = {
  definitions: [PRETTY, LINE, DOT, JSON_OBJECT, JSON_LINES, JUNIT, GITHUB, MARKDOWN, AGENT, HTML, LCOV],
}

export const REPORTER_NAMES: readonly string[] = CAMPAIGN_REPORTERS.definitions.map(({ name }) => name)
