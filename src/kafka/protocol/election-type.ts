/** The kinds of leader election that an ElectLeaders request can ask for (ElectionType). */
export type ElectionType = 'preferred' | 'unclean'
