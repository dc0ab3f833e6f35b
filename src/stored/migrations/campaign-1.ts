/** Campaign files of format 1 have other names for the flags `brokers` and `fix`, and a word for `report`. */

interface Request {
  readonly campaignFormat: number
  readonly flags: Readonly<Record<string, unknown>>
}

/** @param request the first line of the file */
export function migratedRequest<R extends Request>(request: R | null): R | null {
  if (request?.campaignFormat !== 1) return request
  const { nodes, mend, report, ...others } = request.flags
  const flags = {
    ...others,
    ...(nodes !== undefined && { brokers: nodes }),
    ...(mend !== undefined && { fix: mend }),
    report: report !== 'never',
  }
  return { ...request, campaignFormat: 2, flags }
}
