// A packet must pass every table, so no rule of the agent can open another program's firewall.
// The judgement does not evaluate rules. It looks for a default that drops, and then for an
// accepting rule that names the pods or a port.
import { errorText } from '../../../base/index.ts'
import { BRIDGE } from '../../../kube/network/pod-network/node-config.ts'
import { findProgram, runProgram } from '../../../os/index.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'
import { notChecked } from '../../../base/health/finding.ts'

/** The rules of other programs. */
export interface FirewallFacts {
  /** The output of `iptables -S`. */
  readonly iptables: string
  /** nft's listing of each table for IPv4, by its family and name. */
  readonly tables: Readonly<Record<string, string>>
  /** Why a listing is missing. */
  readonly problem?: string | undefined
}

/** What has to pass. */
export interface FirewallNeeds {
  /** The range of all pods' addresses. Undefined on a machine without pods. */
  readonly podCidr: string | undefined
  /** The ports that other machines call. */
  readonly ports: readonly FirewallPort[]
}

/** A port that other machines call. */
export interface FirewallPort {
  readonly number: number
  readonly protocol: 'tcp' | 'udp'
}

/** A hook at which a firewall drops what no rule accepts. */
interface DefaultDropFirewallHook {
  readonly name: string
  readonly hook: 'input' | 'forward'
  /** The rules that accept at this hook. */
  readonly accepts: readonly string[]
  readonly allowPods: (cidr: string) => readonly string[]
  readonly allowPort: (port: FirewallPort) => string
  /** What fails without the rule for pods, if not the usual for this hook. */
  readonly loss?: string
  /** What has to follow the commands. */
  readonly ending: string
}

const FIREWALLD_POLICY = 'keelson-pods'
const HOOKS = ['input', 'forward'] as const
const LOSSES = {
  input: 'pods cannot reach the DNS and the API on their node',
  forward: 'pods cannot reach other pods or hosts outside the cluster',
}

const { ok, warning } = verdictsOf('firewall')

/** Lists the rules, which needs root. A program that the host lacks has made none. */
export async function gatherFirewall(signal: AbortSignal): Promise<FirewallFacts> {
  let problem: string | undefined
  const list = async (program: string, ...args: string[]): Promise<string> => {
    if (findProgram(program) === undefined) return ''
    return runProgram([program, ...args], { signal }).catch((error: unknown) => {
      problem ??= signal.aborted ? `${program} does not answer` : errorText(error)
      return ''
    })
  }
  const iptables = await list('iptables', '-S')
  const names = (await list('nft', 'list', 'tables')).match(/(?<=^table )(ip|inet) \S+/gm) ?? []
  const tables = names
    .filter((name) => !name.includes(' keelson-'))
    .map(async (name) => [name, await list('nft', 'list', 'table', ...name.split(' '))] as const)
  return { iptables, tables: Object.fromEntries(await Promise.all(tables)), problem }
}

/** Only warns, because a rule that it does not recognize may let the packets pass. */
export function judgeFirewall(
  facts: FirewallFacts,
  { podCidr, ports }: FirewallNeeds,
): HealthFinding[] {
  const filters = [
    ...iptablesFilters(facts.iptables),
    ...Object.entries(facts.tables).flatMap(([table, text]) =>
      table === 'inet firewalld' ? firewalldFilters(text) : nftFilters(table, text),
    ),
  ]
  const findings = filters.flatMap((filter) => {
    const { name, hook, accepts, ending } = filter
    const names = (word: string): boolean =>
      accepts.some((rule) => rule.split(/[\s",:{}]+|(?<=\d)-(?=\d)/).includes(word))
    const remedy = (commands: readonly string[]): string =>
      `run ${commands.map((command) => `sudo ${command}`).join(' && ')}${ending}`
    const found: HealthFinding[] = []
    if (podCidr !== undefined && !names(podCidr) && !names(BRIDGE)) {
      const message = `The firewall in ${name} has no ${hook} rule for ${podCidr}, so ${filter.loss ?? LOSSES[hook]}.`
      found.push(warning('FirewallBlocksPods', message, remedy(filter.allowPods(podCidr))))
    }
    const closed = hook === 'input' ? ports.filter(({ number }) => !names(`${number}`)) : []
    if (closed.length > 0) {
      const message = `The firewall in ${name} has no rule for ${closed.map(portText).join(', ')}, which other machines must be able to reach.`
      found.push(warning('FirewallBlocksPorts', message, remedy(closed.map(filter.allowPort))))
    }
    return found
  })
  if (facts.problem !== undefined) {
    const remedy = 'check by hand that no firewall drops the packets of pods'
    findings.push(
      notChecked(
        'firewall',
        `${facts.problem}; ${remedy}`,
        'Keelson cannot list all firewall rules.',
      ),
    )
  }
  if (findings.length > 0) return findings
  const names = [...new Set(filters.map(({ name }) => name))]
  return [
    ok(
      names.length > 0
        ? `The cluster's traffic is accepted by firewall rules in ${names.join(', ')}.`
        : 'No firewall on this host drops packets by default.',
    ),
  ]
}

function portText({ number, protocol }: FirewallPort): string {
  return `${number}/${protocol}`
}

/** ufw and Docker write through iptables, whose rules may not be in nftables. */
function iptablesFilters(listing: string): DefaultDropFirewallHook[] {
  const rules = listing.split('\n')
  return HOOKS.flatMap((hook) => {
    const chain = hook.toUpperCase()
    if (!new RegExp(`^-(P ${chain}|A ${chain} -j) (DROP|REJECT)`, 'm').test(listing)) return []
    const own = new RegExp(
      `^-A (${chain}|ufw-\\w+-${hook}${hook === 'forward' ? '|DOCKER-USER' : ''}) `,
    )
    const accepts = rules.filter((rule) => own.test(rule) && rule.endsWith('-j ACCEPT'))
    const isUfw =
      rules.includes(`-A ${chain} -j ufw-before-${hook}`) && listing.includes('-A ufw-before-')
    return { hook, accepts, ...(isUfw ? ufwCommands(hook) : iptablesCommands(chain)) }
  })
}

type FirewallFixCommands = Omit<DefaultDropFirewallHook, 'hook' | 'accepts'>

function ufwCommands(hook: DefaultDropFirewallHook['hook']): FirewallFixCommands {
  return {
    name: 'ufw',
    allowPods: (cidr) =>
      hook === 'input'
        ? [`ufw allow from ${cidr}`]
        : [`ufw route allow from ${cidr}`, `ufw route allow to ${cidr}`],
    allowPort: (port) => `ufw allow ${portText(port)}`,
    ending: '',
  }
}

function iptablesCommands(chain: string): FirewallFixCommands {
  const ends = chain === 'INPUT' ? ['-s'] : ['-s', '-d']
  return {
    name: 'iptables',
    allowPods: (cidr) => ends.map((end) => `iptables -I ${chain} ${end} ${cidr} -j ACCEPT`),
    allowPort: ({ number, protocol }) =>
      `iptables -I INPUT -p ${protocol} --dport ${number} -j ACCEPT`,
    ending: ' # repeat this after each boot',
  }
}

/**
 * firewalld rejects at the end of its zones. A trusted source lets the pods' own packets in and
 * through. Those that another node sends from its own address, as for a webhook or a node port,
 * need a policy, since a zone is chosen by the sender.
 */
function firewalldFilters(listing: string): DefaultDropFirewallHook[] {
  const rules = listing.split('\n')
  const shared = {
    name: 'firewalld',
    allowPort: (port: FirewallPort) => `firewall-cmd --permanent --add-port=${portText(port)}`,
    ending: ' && sudo firewall-cmd --reload',
  }
  const policy = `firewall-cmd --permanent --policy=${FIREWALLD_POLICY}`
  const newPolicy = [
    `firewall-cmd --permanent --new-policy=${FIREWALLD_POLICY}`,
    `${policy} --add-ingress-zone=ANY`,
    `${policy} --add-egress-zone=ANY`,
  ]
  const input: DefaultDropFirewallHook = {
    ...shared,
    hook: 'input',
    accepts: rules.filter((rule) => /\baccept\b|_trusted\b/.test(rule) && !/ daddr /.test(rule)),
    allowPods: (cidr) => [`firewall-cmd --permanent --zone=trusted --add-source=${cidr}`],
  }
  const forward: DefaultDropFirewallHook = {
    ...shared,
    hook: 'forward',
    accepts: rules.filter((rule) => / daddr \S+ accept\b/.test(rule)),
    loss: 'other nodes reach neither webhooks nor node ports on this machine',
    allowPods: (cidr) => [
      ...(listing.includes(FIREWALLD_POLICY) ? [] : newPolicy),
      `${policy} --add-rich-rule='rule family=ipv4 destination address=${cidr} accept'`,
    ],
  }
  return [input, forward]
}

function nftFilters(table: string, listing: string): DefaultDropFirewallHook[] {
  const chains = [...listing.matchAll(/^\tchain (\S+) \{\n([^]*?)^\t\}/gm)]
  const acceptsOf = (body: string): string[] =>
    body.split('\n').filter((rule) => /\baccept\b/.test(rule))
  const called = chains.flatMap(([, , body = '']) =>
    body.includes(' hook ') ? [] : acceptsOf(body),
  )
  return chains.flatMap(([, chain = '', body = '']) => {
    const hook = HOOKS.find((each) => body.includes(`type filter hook ${each} `))
    const drops = /policy drop;|^\t\t(counter packets \d+ bytes \d+ )?(drop|reject)\b/m.test(body)
    const isOfIptables = table === 'ip filter' && chain === hook?.toUpperCase()
    if (hook === undefined || !drops || isOfIptables) return []
    const insert = (match: string): string => `nft insert rule ${table} ${chain} ${match} accept`
    const ends = hook === 'input' ? ['saddr'] : ['saddr', 'daddr']
    return {
      name: `the nftables table ${table}`,
      hook,
      accepts: [...acceptsOf(body), ...called],
      allowPods: (cidr: string) => ends.map((end) => insert(`ip ${end} ${cidr}`)),
      allowPort: ({ number, protocol }: FirewallPort) => insert(`${protocol} dport ${number}`),
      ending: ' # and add the same rules to /etc/nftables.conf',
    }
  })
}

/** The files from which distributions load nftables' rules. */
export const SAVED_RULES: readonly string[] = ['/etc/nftables.conf', '/etc/sysconfig/nftables.conf']

/** `nft list ruleset` saves the agent's tables too, and the kernel refuses to load an owned one. */
export function judgeSavedRules(file: string, text: string): HealthFinding[] {
  if (!/^\s*table \w+ keelson-/m.test(text)) return []
  const message = `${file} has copies of Keelson's tables, so a reload can fail or load outdated rules.`
  const remedy = 'delete the tables keelson-* from that file'
  return [verdictsOf('firewall').warning('AgentTablesSaved', message, remedy)]
}
