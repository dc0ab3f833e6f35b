/** The terms that a beginner has not learned. In a flag or in quoted code they are names, which stay. */
export const OUR_TERMS =
  /(?<![`-])\b(?:campaign(?!\.html)|sweep|experiment|feed|gap|probe|variant|bound|step|entity|nemesis|witness|injection point|schedule|anomaly)s?\b/i
