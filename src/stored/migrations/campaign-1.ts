/** Campaign files of format 1 have other names for the flags `brokers` and `fix`, and a word for `report`. */
import { isFields } from '../../base/kinds.ts'

/** @param request the first line of the file, which is checked afterwards */
export function migratedRequest(request: unknown): unknown {
  if (!isFields(request) || request['campaignFormat'] !== 1 || !isFields(request['flags'])) return request
  const { nodes, mend, report, ...others } = request['flags']
  const flags = {
    ...others,
    ...(nodes !== undefined && { brokers: nodes }),
    ...(mend !== undefined && { fix: mend }),
    report: report !== 'never',
  }
  return { ...request, campaignFormat: 2, flags }
}
