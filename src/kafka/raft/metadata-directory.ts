/** Directory of the metadata log, its snapshots and the `quorum-state` file. */
export const METADATA_DIRECTORY = 'meta/__cluster_metadata-0'
