import { absolutePath, directoryOrNone, growingList, want } from '../../base/settings/kinds.ts'
import { declare, grouped } from '../../base/settings/setting.ts'

/** The value of `--k3s-config` with which none of k3s's files of settings is read. */
export const NO_K3S_CONFIG = 'none'

const GROUP = 'Like k3s:'

/** Empty for an ordinary cluster. */
const distribution = declare({
  form: '<name>',
  parse: (given): '' | 'k3s' => {
    if (given === 'k3s') return given
    return given === '' || given === 'none' ? '' : want('k3s or none')
  },
})

const configFile = declare({
  form: '<path>',
  parse: (given) => given || want(`a file or ${NO_K3S_CONFIG}`),
  absolute: (given) => (given === NO_K3S_CONFIG ? given : absolutePath(given)),
})

/** What the control plane reads. A node's agent reads `like` too. */
export const LIKE_SETTINGS = grouped(GROUP, {
  like: distribution(
    '',
    'with k3s, have the address ranges, node labels, paths, storage class and Traefik of k3s',
  ),
  disable: growingList(
    '',
    'components and manifest files of k3s to leave out, such as traefik,servicelb; repeatable',
  ),
  'k3s-manifests': directoryOrNone(
    '',
    'apply the manifests in this directory as k3s does, and never delete their objects ' +
      '(default on a machine: /var/lib/rancher/k3s/server/manifests)',
  ),
})

/** What `up`, `init` and `join` read before they start anything. */
export const K3S_FILE_SETTINGS = grouped(GROUP, {
  'k3s-config': configFile(
    undefined,
    `k3s's config file, or ${NO_K3S_CONFIG} to read neither that nor registries.yaml ` +
      '(default on a machine: /etc/rancher/k3s/config.yaml)',
  ),
  'k3s-ignore': growingList(
    undefined,
    "keys of k3s's files to run without, although they may restrict access",
  ),
})
