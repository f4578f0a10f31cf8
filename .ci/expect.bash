# shellcheck shell=bash
# The assertions of the scripts that test the packages.

fail() {
    echo "${0##*/}: $1" >&2
    exit 1
}

# expect TEXT COMMAND...: the command succeeds and prints the text.
expect() {
    local output
    output=$("${@:2}" 2>&1) || fail "'${*:2}' failed: $output"
    [[ $output == *"$1"* ]] || fail "'${*:2}' did not print '$1': $output"
}

# expect_failure TEXT COMMAND...: the command fails and prints the text.
expect_failure() {
    local output
    ! output=$("${@:2}" 2>&1) || fail "'${*:2}' succeeded: $output"
    [[ $output == *"$1"* ]] || fail "'${*:2}' did not print '$1': $output"
}
