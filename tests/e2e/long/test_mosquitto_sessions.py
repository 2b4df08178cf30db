"""10,000 sessions of a real Mosquitto come over, compared by their clients."""

from support.mosquitto import move_sessions


def test_ten_thousand_sessions(daemon, mosquitto):  # pylint: disable=redefined-outer-name
    move_sessions(daemon, mosquitto, 10_000)
