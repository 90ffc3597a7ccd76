import pytest

from tests.devices.world import DeviceWorld


@pytest.fixture
def world():
    return DeviceWorld()
