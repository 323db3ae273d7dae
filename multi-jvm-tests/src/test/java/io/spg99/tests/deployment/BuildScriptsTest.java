package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.process.Program;
import io.spg99.tests.support.Exit;
import java.nio.file.Path;
import org.apache.pekko.util.Version;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the scripts that give a build its version and remove old jars, in a small repository. */
class BuildScriptsTest {

    private Path directory;

    @BeforeEach
    void createRepository(@TempDir Path temporary) throws Exception {
        assumeTrue(Program.succeeds("git", "--version"), "git is not installed");
        directory = temporary;
        // If these sources came from 'git archive', the script has a commit in the place of its placeholder.
        sh("""
                git init -q clone && cd clone && mkdir distribution
                git config user.name Test && git config user.email test@example.com
                cp "$SOURCES/.gitattributes" . && cp "$SOURCES"/distribution/*.sh distribution
                sed -i '/^commit=/s/[0-9]\\+ [0-9a-f]\\+/$Format:%ct %H$/' distribution/version.sh
                touch -d 2001-01-01 pom.xml distribution/pom.xml && git add .
                """);
        commit("2027-01-02T12:00:00+09:00");
    }

    @Test
    void aCommitHasTheSameVersionInAShallowCloneAWorktreeAndAnArchive() throws Exception {
        commit("2027-01-02T13:04:05+09:00");
        sh("""
                git clone -q --depth 1 "file://$PWD/clone" shallow
                git -C clone worktree add -q ../worktree
                git -C clone archive --prefix=archive/ HEAD | tar -x
                """);

        String expected = "0.2.0-20270102040405-" + sh("git -C clone rev-parse --short=8 HEAD");
        for (String tree : new String[] {"clone", "shallow", "worktree", "archive"}) {
            assertEquals(expected, version(tree), tree);
        }
    }

    @Test
    void versionsRiseFromThePreviousReleaseOn() throws Exception {
        sh("mkdir clone/copy && cp -R clone/distribution clone/copy");
        String unknown = version("clone/copy");
        String first = version("clone");
        sh("echo change >clone/pom.xml");
        String modified = version("clone");
        commit("2027-01-02T03:00:01Z");

        assertEquals("0.2.0-19700101000000-unknown", unknown);
        assertEquals(first + "-modified", modified);
        String before = "0.1.0-SNAPSHOT";
        for (String version : new String[] {unknown, first, modified, version("clone")}) {
            // This form is a valid label and image tag. SemVer compares the part after the release as text.
            assertTrue(version.matches("0\\.2\\.0-\\d+(-[0-9a-z]+)+") && version.length() <= 63, version);
            assertTrue(before.compareTo(version) < 0, version);
            assertTrue(new Version(before).compareTo(new Version(version)) < 0, version);
            before = version;
        }
    }

    @Test
    void anUnchangedVersionIsNotWrittenAgain() throws Exception {
        version("clone");
        sh("touch -d @1000 version");
        version("clone");
        assertEquals("1000", sh("stat -c %Y version"));
    }

    @Test
    void collectedJarsAreRemovedAfterAnEarlierReleaseAndAfterAChangeOfAPom() throws Exception {
        String countKeptJars = """
                mkdir -p dist/lib/mcp dist/tools && touch dist/lib/a.jar dist/lib/mcp/b.jar dist/tools/c.jar
                sh clone/distribution/remove-old-jars.sh dist
                find dist -name '*.jar' | wc -l
                """;
        assertEquals("0", sh(countKeptJars));
        assertEquals("3", sh(countKeptJars));
        sh("touch -d tomorrow clone/distribution/pom.xml");
        assertEquals("0", sh(countKeptJars));
    }

    private void commit(String time) throws Exception {
        sh("GIT_COMMITTER_DATE=" + time + " git -C clone commit -q --all --allow-empty -m Change");
    }

    private String version(String tree) throws Exception {
        return sh("TZ=EST5 sh " + tree + "/distribution/version.sh 0.2.0 version && cat version");
    }

    private String sh(String script) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
        builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
        builder.environment().put("SOURCES", Path.of("..").toAbsolutePath().toString());
        Exit exit = Exit.of(builder.start());
        assertEquals(0, exit.code(), exit.output());
        return exit.output().strip();
    }
}
