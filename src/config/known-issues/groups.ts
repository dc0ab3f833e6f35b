/** Further known issues of groups and share groups: a part of the list in `known-issues.ts`. */
export const GROUP_ISSUES = [
  {
    id: 'late-initialization-resets',
    mechanism:
      'A share coordinator accepts InitializeShareGroupState again with the same state epoch, and writes an empty ' +
      'state. After a late copy of this request, the next leader delivers records again that were acknowledged.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/share-coordinator/src/main/java/org/apache/kafka/coordinator/share/ShareCoordinatorShard.java',
  },
  {
    id: 'KAFKA-20742',
    mechanism:
      'A partition that is added to a topic which a share group reads already begins by share.auto.offset.reset. ' +
      'With the default, latest, the group skips the records that were written before its first fetch there. ' +
      'Fixed for 4.4.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-20742',
  },
  {
    id: 'static-member-locked-out',
    mechanism:
      'A static KIP-848 member joins again under its member id, such as after a lost response. The coordinator ' +
      'answers UNRELEASED_INSTANCE_ID, although the member itself has the instance id, and the consumer stops.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupMetadataManager.java',
  },
  {
    id: 'offsets-by-name',
    mechanism:
      'The classic consumer commits and fetches offsets by the name of their topic. If the topic is deleted and ' +
      'created again before a commit arrives, the offset counts for the new topic, whose first records are skipped.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/ConsumerCoordinator.java',
  },
] as const
