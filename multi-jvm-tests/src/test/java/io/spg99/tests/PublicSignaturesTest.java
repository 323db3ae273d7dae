package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.storage.wal.Lsn;
import io.spg99.testing.rules.Slow;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.output.OutputFilter;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import javassist.CtClass;
import javassist.Modifier;
import javassist.NotFoundException;
import org.junit.jupiter.api.Test;

/** Code that was compiled against the previous release must still link with this build. */
@Slow
class PublicSignaturesTest {

    @Test
    void everyPublicClassAndMemberOfThePreviousReleaseIsStillThere() throws IOException {
        List<String> before = List.of(InstalledTools.previousRelease().split(File.pathSeparator, -1));
        List<String> now = List.of(System.getProperty("java.class.path").split(File.pathSeparator, -1));
        assumeTrue(
                Lsn.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .getPath()
                        .endsWith(".jar"),
                "needs the modules' jars: run 'mvn verify'");
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.setOldClassPath(before);
        options.setNewClassPath(now);
        options.setNoAnnotations(true);

        List<JApiClass> classes = new JarArchiveComparator(options).compare(ownJars(before), ownJars(now));
        // This leaves the public and the protected members.
        new OutputFilter(Options.newDefault()).filter(classes);

        List<String> broken = classes.stream()
                .filter(type -> type.getOldClass()
                        .filter(PublicSignaturesTest::isVisible)
                        .isPresent())
                .flatMap(PublicSignaturesTest::incompatibilities)
                .toList();
        assertEquals("", String.join("\n", broken), "keep these, and mark them as deprecated");
    }

    /** A record in an interface is public, even if no other package can see that interface. */
    private static boolean isVisible(CtClass type) {
        try {
            CtClass outer = type.getDeclaringClass();
            return Modifier.isPublic(type.getModifiers()) && (outer == null || isVisible(outer));
        } catch (NotFoundException e) {
            throw new IllegalStateException("the outer class is missing: class=" + type.getName(), e);
        }
    }

    private static Stream<String> incompatibilities(JApiClass type) {
        String name = type.getFullyQualifiedName();
        return Stream.of(
                        describe(name, type),
                        describe(name, type.getSuperclass()),
                        type.getInterfaces().stream()
                                .flatMap(each -> describe(name + " implements " + each.getFullyQualifiedName(), each)),
                        type.getConstructors().stream().flatMap(each -> describe(name, each)),
                        type.getMethods().stream().flatMap(each -> describe(name + "#" + each.getName(), each)),
                        type.getFields().stream().flatMap(each -> describe(name + "#" + each.getName(), each)))
                .flatMap(lines -> lines);
    }

    private static List<JApiCmpArchive> ownJars(List<String> classPath) throws IOException {
        List<JApiCmpArchive> own = new ArrayList<>();
        for (String entry : classPath) {
            if (entry.endsWith(".jar")) {
                try (ZipFile jar = new ZipFile(entry)) {
                    if (jar.getEntry("io/spg99/") != null) {
                        own.add(new JApiCmpArchive(new File(entry), ""));
                    }
                }
            }
        }
        assertFalse(own.isEmpty(), () -> "none of these is a module's jar: " + classPath);
        return own;
    }

    private static Stream<String> describe(String name, JApiCompatibility element) {
        return element.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible())
                .map(change -> name + ": " + change.getType());
    }
}
