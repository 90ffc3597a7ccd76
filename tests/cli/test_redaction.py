"""What a bug report leaves out of configuration, flags and logs."""

import json

import pytest

from vcsched.cli.text.redaction import redacted, secrets_in


@pytest.mark.parametrize(
    "text",
    [
        "elasticsearch.password: open sesame",
        "metrics: {elasticsearch.password: 'open, sesame', type: x}",
        "I0101 loader.py:75]   own.apiKey: sesame\nnext",
        "--own-token=sesame",
        "extender.urlPrefix: https://me:open@sesame@host/path",
        "address: http://me:sesame/open@host",
        'extender.urlPrefix: "http://host/path?key=sesame&sig=sesame"',
    ],
)
def test_a_secret_is_removed_from_a_text_and_from_json_that_quotes_it(text):
    quoted = redacted(json.dumps({"msg": text, "v": 2, "token": "sesame"}).encode().replace(b", ", b","))

    assert b"sesame" not in redacted(text.encode()) + quoted
    assert json.loads(quoted)["v"] == 2


def test_a_secret_of_the_configuration_is_removed_where_it_stands_without_its_key():
    secrets = list(secrets_in(b"empty.token:\nuser: admin\npassword: |\n  first\n  second\ntype: other\n"))

    assert redacted(b"admin first second other", secrets) == b"admin REDACTED REDACTED other"


def test_the_name_of_a_token_s_file_stays():
    assert redacted(b"--history-token-file=/history/token") == b"--history-token-file=/history/token"
