"""Three pairs behind HAProxy feed one topic of Kafka while each fails over once. HAProxy has the
configuration of docs/guides/scaling.md, with other addresses."""

import asyncio
import collections
import re

from support.balanced import Backends
from support.haproxy import SOURCE, Configured
from support.kafka import Kafka
from support.kafka_drill import strike
from support.kafka_load import KafkaLoad
from support.paths import ROOT
from support.ports import free_port
from support.scale import seed

PAIRS = 3
RATE = 300  # Messages a second, for each pair.
REFUSALS = 3  # For each client of a pair that has no primary.


def configuration(port, backends):
    """Returns the guide's haproxy.cfg for this port and for the Backends of each pair."""
    guide = (ROOT / "docs/guides/scaling.md").read_text()
    [text] = re.findall(r"^(?:global|defaults)\n.*?(?=^```|^\w*[#$] )", guide, re.M | re.S)
    text, binds = re.subn(r"(?m)^( +bind) \S+", rf"\1 127.0.0.1:{port}", text)
    places = [f"127.0.0.1:{mqtt} port {http} source {SOURCE}"
              for backend in backends for mqtt, http in backend.ports.values()]
    text = re.sub(r"(?m)^( +server \S+) \S+", lambda line: f"{line[1]} {places.pop(0)}", text)
    assert binds == 1 and not places, text
    return text


class DividedLoad(KafkaLoad):
    """HAProxy chooses the pair of each publisher. A publisher fails if it does not find its
    session, as it would at another pair."""

    publishers_each = 10

    def __init__(self, kafka):
        super().__init__(kafka, seed(), RATE)
        self.balancer_port, self.dials = free_port(), collections.Counter()

    def port_of(self, peer):
        self.dials[peer.name] += 1
        return self.balancer_port if peer in self.publishers else super().port_of(peer)

    def division(self):
        """Returns for each site the publishers that have a session there."""
        names = {publisher.name for publisher in self.publishers}
        return {site: names & {row["client"] for row in site.primary.ask_rows("sessions list")}
                for site in self.sites}


async def fail_over(load, site):
    """Leaves the pair without a primary until HAProxy has turned away each of its publishers."""
    wanted = {name: load.dials[name] + REFUSALS + 1 for name in load.division()[site]}
    site.pair.kill()
    await load.until(lambda: all(load.dials[name] >= count for name, count in wanted.items()),
                     "HAProxy to turn the publishers away")
    await load.traffic(RATE)  # The other pairs continue.
    await asyncio.to_thread(site.pair.launch)


async def fail_over_each(load):
    division = load.division()
    sizes = [len(names) for names in division.values()]
    print(f"publishers at each pair: {sizes}")
    assert all(sizes) and sum(sizes) == len(load.publishers), division
    for site in load.sites:
        await strike(load, site, "primary killed", fail_over)
    assert load.division() == division


def test_three_pairs_behind_haproxy_feed_one_topic_while_each_fails_over(tmp_path):
    backends = [Backends() for _ in range(PAIRS)]
    with Kafka() as kafka, DividedLoad(kafka) as load:
        for backend in backends:
            load.add_site(own=backend.options)
        with Configured(tmp_path, load.balancer_port, configuration(load.balancer_port, backends)):
            out, inward = load.run(fail_over_each)
        assert out.is_clean() and inward.is_clean(), f"{load.summary()}\n{load.text()}"
