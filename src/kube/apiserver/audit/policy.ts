import type { Section } from '../../client/config-section.ts'
import type { User } from '../authn/user.ts'
import type { Action } from '../authz/action.ts'

const LEVELS = ['None', 'Metadata', 'Request', 'RequestResponse'] as const
const STAGES = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'] as const

/** How much of a request is logged. */
export type Level = (typeof LEVELS)[number]
/** When an event is logged. */
export type Stage = (typeof STAGES)[number]

/** A rule of an audit policy. An empty list matches everything. */
export interface AuditRule {
  readonly level: Level
  readonly users: readonly string[]
  readonly userGroups: readonly string[]
  readonly verbs: readonly string[]
  readonly resources: readonly GroupResources[]
  readonly namespaces: readonly string[]
  readonly nonResourceURLs: readonly string[]
  readonly omitStages: readonly Stage[]
  readonly omitManagedFields: boolean
}

interface GroupResources {
  readonly group: string
  readonly resources: readonly string[]
  readonly resourceNames: readonly string[]
}

/** The first rule that matches a request, unless its level is `None`. */
export function ruleFor(
  rules: readonly AuditRule[],
  user: User | undefined,
  action: Action,
): AuditRule | undefined {
  const rule = rules.find((one) => matchesUser(one, user) && matchesAction(one, action))
  return rule?.level === 'None' ? undefined : rule
}

function matchesUser({ users, userGroups }: AuditRule, user: User | undefined): boolean {
  const groups = user?.groups ?? []
  const isInGroup = userGroups.length === 0 || groups.some((one) => userGroups.includes(one))
  return isInGroup && allows(users, user?.name ?? '')
}

function matchesAction(rule: AuditRule, action: Action): boolean {
  const { verbs, namespaces, resources, nonResourceURLs } = rule
  if (!allows(verbs, action.verb)) return false
  if (action.type === 'path') {
    if (namespaces.length > 0 || resources.length > 0) return false
    const matches = (url: string): boolean =>
      url.endsWith('*') ? action.path.startsWith(url.slice(0, -1)) : action.path === url
    return nonResourceURLs.length === 0 || nonResourceURLs.some(matches)
  }
  if (nonResourceURLs.length > 0 || !allows(namespaces, action.namespace)) return false
  const { group, resource, subresource, name } = action
  const patterns =
    subresource === ''
      ? ['*', resource, `${resource}/*`]
      : ['*', `${resource}/${subresource}`, `*/${subresource}`, `${resource}/*`]
  const matches = (one: GroupResources): boolean =>
    ['*', group].includes(one.group) &&
    allows(one.resourceNames, name) &&
    patterns.some((pattern) => allows(one.resources, pattern))
  return resources.length === 0 || resources.some(matches)
}

function allows(list: readonly string[], value: string): boolean {
  return list.length === 0 || list.includes(value)
}

/** Reads a Policy of `audit.k8s.io/v1`. Throws the file's error. */
export function readAuditPolicy(root: Section): readonly AuditRule[] {
  root.expectKind('Policy', 'audit.k8s.io/v1')
  root.allow('apiVersion', 'kind', 'metadata', 'rules', 'omitStages', 'omitManagedFields')
  const rules = root.sections('rules').map((rule) => readRule(rule, root))
  if (rules.length === 0) throw root.error('rules must not be empty')
  return rules
}

function readRule(rule: Section, root: Section): AuditRule {
  const stagesOf = (section: Section): readonly Stage[] =>
    section.texts('omitStages').map((stage) => oneOf(section, 'omitStages', stage, STAGES))
  const omitting = rule.value('omitManagedFields') === undefined ? root : rule
  const read: AuditRule = {
    level: oneOf(rule, 'level', rule.text('level'), LEVELS),
    users: rule.texts('users'),
    userGroups: rule.texts('userGroups'),
    verbs: rule.texts('verbs'),
    resources: rule.sections('resources').map(readResources),
    namespaces: rule.texts('namespaces'),
    nonResourceURLs: rule.texts('nonResourceURLs'),
    omitStages: [...stagesOf(root), ...stagesOf(rule)],
    omitManagedFields: omitting.flag('omitManagedFields'),
  }
  rule.allow(...Object.keys(read))
  if (read.nonResourceURLs.length > 0 && read.resources.length + read.namespaces.length > 0) {
    throw rule.error('nonResourceURLs cannot be combined with resources or namespaces')
  }
  if (!read.nonResourceURLs.every((url) => /^(\*|\/[^*]*\*?)$/.test(url))) {
    throw rule.error('nonResourceURLs must start with / and may have * only at the end')
  }
  return read
}

function readResources(section: Section): GroupResources {
  const group = section.allow('group', 'resources', 'resourceNames').text('group') ?? ''
  const resources = section.texts('resources')
  const resourceNames = section.texts('resourceNames')
  if (!/^(\*|[a-z0-9.-]*)$/.test(group)) {
    throw section.error('group must be an API group without a version, such as apps')
  }
  if (resourceNames.length > 0 && resources.length === 0) {
    throw section.error('resourceNames needs resources')
  }
  return { group, resources, resourceNames }
}

function oneOf<Word extends string>(
  section: Section,
  key: string,
  given: string | undefined,
  words: readonly Word[],
): Word {
  const word = words.find((one) => one === given)
  if (word === undefined) throw section.error(`${key} must be one of ${words.join(', ')}`)
  return word
}
