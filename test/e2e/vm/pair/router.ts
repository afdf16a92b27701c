// IPv6 on hosts whose network manager, and not the kernel, reads router advertisements.
import { followDoctor } from './doctor.ts'
import { onBoth } from './machines.ts'
import type { PairStep } from './step.ts'

const ROUTE_SECONDS = 9
/** A host cannot hear its own macvlan, so each machine has the router of the other. */
const START_ROUTER = `ip netns add router
ip link add lan link eth0 netns router type macvlan
ip -n router link set lan up
cat >/run/router.conf <<'END'
interface lan {
  AdvSendAdvert on; MinRtrAdvInterval 3; MaxRtrAdvInterval 4; AdvDefaultLifetime ${ROUTE_SECONDS};
  prefix fd00:50::/64 {};
};
END
systemd-run --quiet --unit=router ip netns exec router radvd --nodaemon --config=/run/router.conf`
const HAS_ROUTE = "has_route() { ip -6 route show default | grep 'proto ra'; }"
const RESTARTS = {
  m1: 'nmcli connection up lan',
  m2: 'systemctl restart systemd-networkd; networkctl reconfigure eth0',
}

export const ROUTER: PairStep = {
  name: 'ipv6',
  title: "a dual-stack node keeps the host's default route from router advertisements",
  async run(t, pair) {
    await onBoth(pair, (vm) => vm.run(START_ROUTER))
    // Each machine is a cluster of its own here.
    await onBoth(pair, async (vm, name) => {
      await vm.run(`${HAS_ROUTE}; retry has_route`)
      await followDoctor(vm)
      await vm.run('keelson init --install --cluster-cidr=10.244.0.0/16,fd00:10:244::/56')
      t.equal(await vm.run('sysctl -n net.ipv6.conf.all.forwarding'), '1')
      const routeLater = `${HAS_ROUTE}; sleep ${ROUTE_SECONDS + 3}; has_route || true`
      t.match(await vm.run(routeLater), ' via fe80:', `${name} renews the route`)
      const afterRestart = await vm.run(`${RESTARTS[name]}; ${routeLater}`)
      t.match(afterRestart, ' via fe80:', `${name} gets it again after a restart`)
    })
    await onBoth(pair, (vm) =>
      vm.run('keelson reset --yes; systemctl stop router; ip netns del router'),
    )
  },
}
