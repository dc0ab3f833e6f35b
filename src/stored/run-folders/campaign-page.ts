/** Keeps the page of the latest campaign beside the run folders. */
import { existsSync, readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { reasonOf, writeWhole } from '../../base/files/write-file.ts'

export const CAMPAIGN_PAGE = 'campaign.html'

/** `--out` may be a folder with the user's own files, so only a page that ends with this line is replaced. */
const MARK = '<!-- The next campaign of Kafka Trial replaces this file. -->\n'

/** The address of a report for a page in this folder. */
export const linkFrom =
  (folder: string) =>
  (report: string): string =>
    relative(folder, report).split(sep).map(encodeURIComponent).join('/')

/** Nobody has asked for this page, so a failure to write it changes no exit code. @returns its path, if written */
export function keepCampaignPage(out: string, html: string, warn: (sentence: string) => void): string | undefined {
  const path = join(out, CAMPAIGN_PAGE)
  try {
    if (existsSync(path) && !readFileSync(path, 'utf8').endsWith(MARK)) throw new Error(`'${path}' is another file`)
    writeWhole(path, html + MARK)
    return path
  } catch (error) {
    warn(`warning: the page of this campaign was not written: ${reasonOf(error)}`)
    return undefined
  }
}
