import pytest

from tests.support.device_world import DeviceWorld


@pytest.fixture
def world():
    return DeviceWorld()
