"""The decisions of the CronJob and JobFlow controllers (spec 09 §10, §11)."""

import pytest

from tests.controllers.schedules import START, stored
from tests.support.controller_objects import cron, flow, job, task
from vcsched.controllers import cronjob, jobflow
from vcsched.controllers.objects import name_of, seconds, timestamp
from vcsched.controllers.schedule import InvalidSchedule, Schedule


@pytest.mark.parametrize(
    ("deadline", "starts"), [(None, {60: 60, 150: 120, 240: 240, 330: 300}), (10, {60: 60, 180: 180, 300: 300})]
)
def test_c12_with_forbid_the_latest_missed_run_starts_when_a_job_of_90_seconds_ends(deadline, starts):
    one, jobs = stored(cron(concurrencyPolicy="Forbid", startingDeadlineSeconds=deadline)), {}
    for now in range(int(START), int(START) + 400, 5):
        current = [stored(made, at, "Running" if now < at + 90 else "Completed") for at, made in jobs.items()]
        step = cronjob.plan(one, current, now)
        one["status"] = step.status
        jobs |= {now: step.create} if step.create else {}

    assert [(at - START, name_of(made)) for at, made in jobs.items()] == [
        (at, f"c-{int(START + due) // 60}") for at, due in starts.items()
    ]


def test_of_many_missed_points_only_the_latest_runs():
    step = cronjob.plan(stored(cron(timeZone="Asia/Tokyo")), [], START + 7230)

    assert step.create["metadata"]["annotations"] == {
        "volcano.sh/cronjob-scheduled-timestamp": "2026-03-28T11:00:00+09:00"
    }
    assert ([note.reason for note in step.notes], step.wake_s) == (["TooManyMissedTimes"], START + 7260.1)


@pytest.mark.parametrize(
    ("spec", "runs"),
    [({"startingDeadlineSeconds": 30}, True), ({"startingDeadlineSeconds": 29}, False), ({"suspend": True}, False)],
)
def test_a_late_or_suspended_run_is_left_out(spec, runs):
    assert bool(cronjob.plan(stored(cron(**spec)), [], START + 90).create) == runs


def test_a_job_that_was_created_before_a_crash_is_not_replaced_by_itself():
    one = stored(cron(concurrencyPolicy="Replace"))
    step = cronjob.plan(one, [stored(cronjob.plan(one, [], START + 60).create)], START + 61)

    assert (step.create, step.delete, len(step.status["active"])) == (None, [], 1)


def test_the_oldest_jobs_beyond_the_history_limits_are_deleted():
    phases = ["Terminated", "Failed", "Completed", "Completed", "Failed", "Aborted"]
    jobs = [stored(job(name=f"j{at}"), at, phase) for at, phase in enumerate(phases)]
    step = cronjob.plan(stored(cron(successfulJobsHistoryLimit=1)), jobs, START)

    assert list(map(name_of, step.delete)) == ["j2", "j0", "j1"]


@pytest.mark.parametrize(
    ("text", "zone", "expected"),
    [
        ("0 12 29 * ?", "Europe/Berlin", "2026-03-29T10:00:00Z"),  # summer time begins that night
        ("0 0 1 * MON", None, "2026-03-30T00:00:00Z"),  # either day field
        ("0 9-9 * * *", None, "2026-03-28T09:00:00Z"),
        ("0 0 * * MON-mon", None, "2026-03-30T00:00:00Z"),
        ("0 0 */1 * 1", None, "2026-03-30T00:00:00Z"),  # */1 is a wildcard, so the weekday alone decides
        ("0 0 */2 * 1", None, "2026-03-29T00:00:00Z"),  # */2 and 1-31 are not
        ("0 0 1-31 * 1", None, "2026-03-29T00:00:00Z"),
        ("0 0 2 * 1,*", None, "2026-04-02T00:00:00Z"),
        ("0 0 * * 2/5", None, "2026-03-31T00:00:00Z"),  # the week ends with 6
        ("30, 5/9 * * *", None, "2026-03-28T05:30:00Z"),
        ("0 0 29 feb *", None, "2028-02-29T00:00:00Z"),
        ("0 0 * * 7", None, "2026-03-29T00:00:00Z"),
        ("0 21-4/2 * * *", None, "2026-03-28T01:00:00Z"),
        ("@weekly", None, "2026-03-29T00:00:00Z"),
        ("@midnight", None, "2026-03-29T00:00:00Z"),
        ("@every 90m", None, "2026-03-28T01:30:00Z"),
    ],
)
def test_the_next_point_of_a_schedule(text, zone, expected):
    schedule = Schedule(text, zone)
    assert timestamp(schedule.next_after(START, START)) == expected
    assert schedule.missed(seconds(expected), START, 0) == [seconds(expected)]


@pytest.mark.parametrize(
    ("text", "day", "expected"),
    [
        ("15 1-3 * * *", "2027-03-28", ["01:15+01:00", "03:15+02:00"]),
        ("30 2 * * *", "2027-03-28", []),
        ("30 2 * * *", "2027-10-31", ["02:30+02:00", "02:30+01:00"]),
    ],
)
def test_a_time_that_the_clocks_skip_does_not_run_and_one_that_they_repeat_runs_twice(text, day, expected):
    schedule, began = Schedule(text, "Europe/Berlin"), seconds(f"{day}T00:00+02:00")
    points = [seconds(f"{day}T{at}") for at in expected]

    assert schedule.missed(began + 86_400, began, 0) == points[::-1]
    assert [schedule.next_after(now, 0) for now in [began, *points][:-1]] == points


@pytest.mark.parametrize(
    ("text", "zone", "reason"),
    [
        *(
            (text, None, "InvalidSchedule")
            for text in ("", "* * * * * *", "0 0 30 2 *", "R * * * *", "*/0 * * * *", "@every 1s")
        ),
        *(
            (f"0 0 * * {weekday}", None, "InvalidSchedule")
            for weekday in ("8", ",", "1-", "1-2-3", "1/2/3", "jan", "\N{SUPERSCRIPT TWO}", "1," * 500)
        ),
        ("CRON_TZ=UTC * * * * *", None, "UnsupportedSchedule"),
        *(("@daily", zone, "InvalidTimeZone") for zone in ("Local", "", "Europe", "../x", "Mars/Olympus")),
    ],
)
def test_a_wrong_schedule_has_its_reason(text, zone, reason):
    with pytest.raises(InvalidSchedule) as caught:
        Schedule(text, zone)
    assert caught.value.reason == reason


def advance(one, **phases):
    one["status"] = jobflow.next_status(one, [stored(job(name=f"f-{name}"), phase=at) for name, at in phases.items()])
    return one["status"]["state"]["phase"], [step["name"] for step in jobflow.startable(one, one["status"])]


def test_a_step_starts_after_all_its_targets_and_a_deleted_finished_one_is_not_repeated():
    one = stored(flow(a=[], b=[], c=["a", "b"]))

    assert advance(one) == ("Pending", ["a", "b"])
    assert advance(one, a="Completed", b="Running") == ("Running", [])
    assert advance(one, b="Completed") == ("Running", ["c"])
    assert advance(one, c="Completed") == ("Succeed", [])
    assert [entry["state"] for entry in one["status"]["jobStatusList"][1]["runningHistories"]] == [
        "Running",
        "Completed",
    ]


def test_a_terminated_job_fails_the_flow_and_a_cycle_starts_nothing():
    assert advance(stored(flow(a=[], b=[])), a="Terminated") == ("Failed", [])
    assert advance(stored(flow(a=[], b=["c"], c=["b"]))) == ("Pending", [])


def test_a_flow_of_too_many_steps_starts_nothing():
    one = stored(flow(**{f"s{number}": [] for number in range(jobflow.MOST_STEPS + 1)}))
    assert (advance(one), "1025 steps" in jobflow.flaw(one)) == (("Pending", []), True)


def test_the_patch_of_a_step_is_merged_by_task_name():
    patch = {"queue": "q", "tasks": [{"name": "b", "replicas": 5, "template": {"spec": {"containers": None}}}]}
    made = jobflow.job_of(
        stored(flow()), {"name": "t", "patch": {"jobSpec": patch}}, job(task("a"), task("b"), name="t")
    )

    assert made["spec"] == job(task("a"), task("b", 5), queue="q")["spec"]
    assert made["metadata"]["labels"]["volcano.sh/createdByJobTemplate"] == "n.t"
