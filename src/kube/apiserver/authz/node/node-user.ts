import type { User } from '../../authn/user.ts'

const PREFIX = 'system:node:'
const GROUP = 'system:nodes'

/** The user of a node's agent. */
export function nodeUser(node: string): Pick<User, 'name' | 'groups'> {
  return { name: PREFIX + node, groups: [GROUP] }
}

/** The node whose agent a user is; undefined for any other user. The name may be empty. */
export function nodeOf({ name, groups }: User): string | undefined {
  return name.startsWith(PREFIX) && groups.includes(GROUP) ? name.slice(PREFIX.length) : undefined
}
