/**
 * vote-only: the machine of `join --vote-only`, which is a member of the store and nothing else.
 *
 * It has no Node, so it reports in a ConfigMap. It must keep no child process, and need none of
 * the host's programs.
 */
export { forgetVoter, publishVoter, readVoters, type VoteOnlyMemberReport } from './reports.ts'
