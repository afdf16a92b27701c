// The steps from two new machines to a cluster with a web server on each node.
import { followDoctor, problemsOf } from './doctor.ts'
import { onBoth } from './machines.ts'
import { apply, webServerOn } from './objects.ts'
import type { PairStep } from './step.ts'
import { checkWays } from './ways.ts'

const DOCTOR_FLAGS = { m1: '--for init', m2: '--for join' }
const SERVICES = { m1: 'NetworkManager firewalld', m2: 'systemd-networkd ufw' }

export const INSTALL: PairStep = {
  name: 'install',
  title: "the .deb installs, and doctor's commands leave no warning",
  run: (t, pair) =>
    onBoth(pair, async (vm, name) => {
      const states = await vm.run(`systemctl is-active ${SERVICES[name]} systemd-resolved`)
      t.equal(states, 'active\nactive\nactive')
      t.equal(await vm.run('stat -fc %T /sys/fs/cgroup'), 'cgroup2fs')
      t.match(await vm.run('swapon --show'), '/dev/vdc')
      await vm.run('apt-get install -y -o Dpkg::Options::=--force-unsafe-io /mnt/keelson_*.deb')
      const commands = await followDoctor(vm, DOCTOR_FLAGS[name])
      t.comment(`${name}: ${commands.join('\n')}`)
      t.match(commands.join(), name === 'm1' ? 'firewall-cmd' : 'ufw')
      t.strictSame(await problemsOf(vm, DOCTOR_FLAGS[name]), [], name)
      await vm.run('install -d -m 1777 /var/log/notes')
    }),
}

const cluster: PairStep = {
  name: 'cluster',
  title: 'init and join pass their self-tests',
  async run(t, { m1, m2 }) {
    t.match(await m1.run('keelson init --install 2>&1'), /^ok: policy: /m)
    const join = await m1.run('keelson token create')
    t.match(await m2.run(`${join} --install 2>&1`), /^ok: nodeport: .*m2, m1/m)
  },
}

const web: PairStep = {
  name: 'web',
  title: 'a web server that is not root runs on each node',
  async run(t, pair) {
    await onBoth(pair, (vm) => vm.run('keelson image load /mnt/image.tar'))
    await pair.m1.run(`${apply(...webServerOn('m1'), ...webServerOn('m2'))}
      kubectl wait --for=condition=Ready pods --all --timeout=150s`)
    t.equal(await pair.m1.run('kubectl exec web-m2 -- id -u'), '65534')
    await checkWays(t, pair)
  },
}

/** Each needs those before it. */
export const SET_UP: readonly PairStep[] = [INSTALL, cluster, web]
